import { ChevronDown, Play } from 'lucide-react';
import type { ReactNode } from 'react';
import { clientEndpointOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { DEFAULT_NODE_PAUSE_MS } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { ChangeRequest } from '../../../../electron/contract/change-kinds.ts';
import {
  type ClusterView,
  formatBallot,
  type NodeSample,
  type NodeView,
} from '../../../../electron/contract/model/model.ts';
import { openChangeDialog, openDialog } from '../../../dialogs/requests.ts';
import { fleetStore, useHosts } from '../../../live/fleet.ts';
import { lastKnownNodeState } from '../../../live/last-known.ts';
import { nodeRowBackground, useNodeDisplayState } from '../../../live/node-state.ts';
import { tabNeeds } from '../../../route/needs.ts';
import { goToRoute } from '../../../route/router.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { isAllowed, type Need } from '../../../state/person.ts';
import { openTerminal } from '../../../terminal/open-terminals.ts';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';
import { AgeLabelIfStale, MetricValue } from '../../../ui/figures.tsx';
import { Menu, MenuItem } from '../../../ui/menu.tsx';
import { paxosTermTooltips } from '../../../words/etcd-names.ts';
import { formatAge, formatCount } from '../../../words/format.ts';
import { describeLag } from '../../../words/lag.ts';
import { isolateAction } from '../isolate-action.ts';
import { NodeName, NodeStateCell } from '../node-cells.tsx';
import { nodeNameOf } from '../node-name.ts';
import { isNodeDown } from '../topology/links.ts';

export const nodeTableColumns = [
  'node',
  'state',
  'process',
  'version',
  ['leader', '', 'The leader that each node follows'],
  ['last slot', '', paxosTermTooltips.chosen],
] as const;

export function NodeRow({ node, cluster }: { node: NodeView; cluster: ClusterView }) {
  const { sample, service, ...seen } = lastKnownNodeState(node);
  const state = useNodeDisplayState(node, cluster);
  const isOld = !useEngineConnected() || !seen.isCurrent;
  // A stopped node has no values. They are not unknown, so a dash is shown.
  const isStopped = isNodeDown(node, !isOld) || service?.state === 'stopped';
  const say = (claim: (said: NodeSample) => ReactNode) => (
    <td className="pr-3">
      {sample === null && isStopped ? (
        <span className="text-faint">–</span>
      ) : (
        <MetricValue value={sample === null ? null : claim(sample)} seen={seen} />
      )}
    </td>
  );
  const { leader } = cluster;
  const isFrozen = state.diagnoses.some(({ kind }) => kind === 'frozen');
  return (
    <tr className={cn('border-t border-line', nodeRowBackground(state))} data-testid={`node-row-${node.name}`}>
      <NodeName node={node} />
      <NodeStateCell node={node} state={state} />
      <td className="pr-3" title={`${clientEndpointOf(node)}${service?.pid ? `, pid ${service.pid}` : ''}`}>
        <MetricValue
          value={
            service &&
            (isFrozen ? 'no response' : isOld ? service.state : <Process node={node} state={service.state} />)
          }
          seen={seen}
        />
        <AgeLabelIfStale seen={seen} />
        {service !== null && service.restarts > 0 && <Note>{pluralizeWithCommas(service.restarts, 'restart')}</Note>}
      </td>
      {say(({ version }) => (
        <span className="name">{version}</span>
      ))}
      {say(({ believedLeader, leaderBallot, promised }) => {
        const dissent =
          isOld || leader === null ? null : describeDissent({ believedLeader, leaderBallot, promised }, leader);
        return (
          <span
            className={cn('name', dissent && 'font-semibold text-warn')}
            title={`Follows ballot ${formatBallot(leaderBallot)}, and has promised ballot ${formatBallot(promised)}`}
          >
            {nodeNameOf(cluster, believedLeader)}
            {dissent && <Note>{dissent}</Note>}
          </span>
        );
      })}
      {say(({ decidedUpTo, appliedUpTo }) => (
        <>
          <span
            data-testid={`decided-${node.name}`}
            data-decided={decidedUpTo}
            title={`${formatCount(decidedUpTo - appliedUpTo)} to apply`}
          >
            {formatCount(node.position?.slot ?? decidedUpTo)}
          </span>
          {!isOld && node.behindSlots !== null && <Note>{describeLag(node) ?? 'lag unknown'}</Note>}
        </>
      ))}
      <td className="pr-3.5">
        <NodeActions node={node} cluster={cluster} />
      </td>
    </tr>
  );
}

/** How a node's view of the leader differs from the majority's. null: it does not differ. */
function describeDissent(
  { believedLeader, leaderBallot, promised }: Pick<NodeSample, 'believedLeader' | 'leaderBallot' | 'promised'>,
  leader: NonNullable<ClusterView['leader']>,
): string | null {
  if (promised > leader.ballot) return 'in a newer election';
  if (believedLeader === 0) return 'has lost the leader';
  return believedLeader === leader.memberSlot && leaderBallot === leader.ballot ? null : 'missed the last election';
}

/** The second line of a cell. It wraps, so that the table need not scroll sideways. */
function Note({ children }: { children: ReactNode }) {
  return <span className="name block whitespace-normal text-dim">{children}</span>;
}

function Process({ node, state }: { node: NodeView; state: NonNullable<NodeView['service']>['state'] }) {
  const aheadMs = useHosts().find(({ hostId }) => hostId === node.hostId)?.clockOffsetMs ?? 0;
  if (state !== 'running' || node.sample === null) return state;
  return `up ${formatAge((node.observedAtUnixMs ?? 0) + aheadMs - node.sample.startedAtUnixMs)}`;
}

/** Actions on a node. Changes open a preview first, which also shows why an action would be refused. */
function NodeActions({ node, cluster }: { node: NodeView; cluster: ClusterView }) {
  const { clusterId, nodes } = cluster;
  const { nodeId, name, hostId } = node;
  const stopped = node.condition === 'stopped' || node.service?.state === 'failed';
  const item = (verb: string, needs: Need, onClick: () => void) => ({
    needs,
    testId: `action-${verb}-${name}`,
    onClick,
  });
  const request = (verb: string, change: ChangeRequest) => item(verb, change, () => openChangeDialog(change));
  const onNode = (verb: string, kind: 'nodeStop' | 'nodeRestart' | 'nodeKill') =>
    request(verb, { kind, clusterId, nodeId });
  const members = (change: 'replace' | 'move' | 'remove') =>
    item(change, 'membersChange', () => openDialog({ kind: 'members', clusterId, change, nodeId }));
  const start = () => openChangeDialog({ kind: 'nodeStart', clusterId, nodeId });
  // No item needs less than the logs.
  if (!isAllowed(tabNeeds.journal)) return null;
  return (
    <div className="flex justify-end gap-1.5">
      {stopped && (
        <Button
          needs="nodeStart"
          size="sm"
          data-testid={`action-start-${name}`}
          aria-label={`Start ${name}`}
          onClick={start}
        >
          <Play aria-hidden className="size-3.5" /> Start
        </Button>
      )}
      <Menu
        trigger={
          <Button size="sm" aria-label={`Actions on ${name}`} data-testid={`actions-${name}`}>
            Actions <ChevronDown aria-hidden className="size-3.5 text-faint" />
          </Button>
        }
      >
        <MenuItem
          {...request('failover', { kind: 'failover', clusterId, target: nodeId })}
          disabled={node.condition !== 'follower'}
        >
          Fail over to {name}…
        </MenuItem>
        <MenuItem {...onNode('restart', 'nodeRestart')}>Restart…</MenuItem>
        {!stopped && <MenuItem {...onNode('stop', 'nodeStop')}>Stop…</MenuItem>}
        {!stopped && (
          <MenuItem {...request('pause', { kind: 'pause', clusterId, nodeId, ttlMs: DEFAULT_NODE_PAUSE_MS })}>
            Pause…
          </MenuItem>
        )}
        {nodes.length > 1 && <MenuItem {...request('isolate', isolateAction(node, cluster))}>Isolate…</MenuItem>}
        <MenuItem
          onClick={() => goToRoute({ screen: 'cluster', clusterId, tab: 'journal', nodeId })}
          testId={`action-journal-${name}`}
        >
          Show logs
        </MenuItem>
        <MenuItem
          {...item('terminal', 'terminals.open', () =>
            openTerminal({
              hostId,
              host: fleetStore.get()?.hosts.find((each) => each.hostId === hostId)?.name ?? name,
            }),
          )}
        >
          Open terminal on host
        </MenuItem>
        <MenuItem {...members('replace')}>Replace…</MenuItem>
        <MenuItem {...members('move')}>Move to another disk…</MenuItem>
        <MenuItem {...members('remove')} danger>
          Remove…
        </MenuItem>
        {!stopped && (
          <MenuItem {...onNode('kill', 'nodeKill')} danger>
            Kill with SIGKILL…
          </MenuItem>
        )}
      </Menu>
    </div>
  );
}

import { ChevronDown, Play } from 'lucide-react';
import type { ReactNode } from 'react';
import { clientEndpointOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { type ClusterView, formatBallot, type NodeSample, type NodeView } from '../../../../electron/contract/model.ts';
import { ask } from '../../../actions/requests.ts';
import { fleet, useHosts } from '../../../live/fleet.ts';
import { knownOfNode } from '../../../live/last-known.ts';
import { useNodeState, washOf } from '../../../live/node-state.ts';
import { goTo } from '../../../route/router.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { openTerminal } from '../../../terminal/open-terminals.ts';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';
import { AgeIfOld, Figure } from '../../../ui/figures.tsx';
import { Menu, MenuItem } from '../../../ui/menu.tsx';
import { Prose } from '../../../ui/prose.tsx';
import { etcdNames } from '../../../words/etcd-names.ts';
import { formatAge, formatCount, plural } from '../../../words/format.ts';
import { lagInWords } from '../../../words/lag.ts';
import { NodeName, NodeStateCell } from '../node-cells.tsx';
import { nodeNameOf } from '../node-name.ts';
import { isDown } from '../topology/links.ts';

export const columns = [
  'node',
  'state',
  'process',
  'version',
  ['leader', '', `Ballot: ${etcdNames.ballot}`],
  ['last slot', '', etcdNames.chosen],
  'peers',
] as const;

/** What a node reports, and below it what is wrong with it. */
export function NodeRow({ node, cluster }: { node: NodeView; cluster: ClusterView }) {
  const { sample, service, ...seen } = knownOfNode(node);
  const state = useNodeState(node, cluster);
  const isOld = !useEngineReached() || !seen.isCurrent;
  // A stopped node has no values. They are not unknown, so a dash is shown.
  const isStopped = isDown(node, !isOld) || service?.state === 'stopped';
  // What concerns several nodes is told once, at the first of them.
  const toldHere = state.diagnoses.filter(
    ({ nodeIds }) => cluster.nodes.find(({ nodeId }) => nodeIds.includes(nodeId))?.nodeId === node.nodeId,
  );
  const say = (claim: (said: NodeSample) => ReactNode) => (
    <td className="pr-3">
      {sample === null && isStopped ? (
        <span className="text-faint">–</span>
      ) : (
        <Figure value={sample === null ? null : claim(sample)} seen={seen} />
      )}
    </td>
  );
  return (
    <tbody className={cn('border-t border-line', washOf(state))} data-testid={`node-row-${node.name}`}>
      <tr>
        <NodeName node={node} />
        <NodeStateCell node={node} state={state} />
        <td className="pr-3">
          <Figure
            value={
              service === null ? null : (
                <Service service={service} isFrozen={state.diagnoses.some(({ kind }) => kind === 'frozen')} />
              )
            }
            seen={seen}
          />
          <AgeIfOld seen={seen} />
          <Note>{clientEndpointOf(node)}</Note>
        </td>
        {say((said) => (
          <Version said={said} node={node} />
        ))}
        {say((said) => (
          <Leader said={said} cluster={cluster} isCompared={!isOld} />
        ))}
        {say((said) => (
          <>
            <span data-testid={`decided-${node.name}`} data-decided={said.decidedUpTo}>
              {formatCount(node.position?.slot ?? said.decidedUpTo)}
            </span>
            <Note>
              {!isOld && node.behindSlots !== null && `${lagInWords(node) ?? 'lag unknown'} · `}
              {formatCount(said.decidedUpTo - said.appliedUpTo)} to apply
            </Note>
          </>
        ))}
        {say((said) => (
          <Peers hears={node.hears ?? []} said={said} cluster={cluster} />
        ))}
        <td className="pr-3.5">
          <NodeActions node={node} clusterId={cluster.clusterId} />
        </td>
      </tr>
      {toldHere.map(({ kind, cause, nextStep }) => (
        <tr key={`${kind} ${nextStep}`}>
          <td colSpan={columns.length + 1} className="name pr-3.5 pb-2 pl-8 [overflow-wrap:anywhere] whitespace-normal">
            <span className="font-medium">{cause}</span> <Prose className="text-dim" text={nextStep} />
          </td>
        </tr>
      ))}
    </tbody>
  );
}

/** The second line of a cell. It wraps, so that the table need not scroll sideways. */
function Note({ children }: { children: ReactNode }) {
  return <span className="name block text-2xs whitespace-normal text-dim">{children}</span>;
}

function Service({
  service: { state, pid, restarts },
  isFrozen,
}: {
  service: NonNullable<NodeView['service']>;
  isFrozen: boolean;
}) {
  return (
    <>
      {isFrozen ? 'no response' : state}
      <span className="text-2xs text-dim">
        {pid !== null && ` · pid ${pid}`}
        {restarts > 0 && ` · ${plural(restarts, 'restart')}`}
      </span>
    </>
  );
}

function Version({ said: { version, startedAtUnixMs }, node }: { said: NodeSample; node: NodeView }) {
  const aheadMs = useHosts().find(({ hostId }) => hostId === node.hostId)?.clockOffsetMs ?? 0;
  return (
    <>
      <span className="name">{version}</span>
      <Note>up for {formatAge((node.observedAtUnixMs ?? 0) + aheadMs - startedAtUnixMs)}</Note>
    </>
  );
}

/** The leader and the ballots that a node knows. Each is marked if it differs from the majority's. */
function Leader({ said, cluster, isCompared }: { said: NodeSample; cluster: ClusterView; isCompared: boolean }) {
  const { leader } = cluster;
  const marked = (text: string, isSame: boolean) =>
    isCompared && leader !== null && !isSame ? (
      <span className="font-semibold text-warn">
        <span aria-label="differs from the majority:">≠ </span>
        {text}
      </span>
    ) : (
      text
    );
  return (
    <>
      <span className="name">
        {marked(nodeNameOf(cluster, said.believedLeader), said.believedLeader === leader?.memberSlot)}
      </span>
      <Note>
        {marked(`ballot ${formatBallot(said.leaderBallot)}`, said.leaderBallot === leader?.ballot)} ·{' '}
        {marked(`promised ${formatBallot(said.promised)}`, said.promised === leader?.ballot)}
      </Note>
    </>
  );
}

/** The number of peers that the node hears. A running peer behind a cut link does not count. */
function Peers({ hears, said, cluster }: { hears: readonly number[]; said: NodeSample; cluster: ClusterView }) {
  const missing = said.peers
    .filter((peer) => !hears.includes(peer.memberSlot))
    .map((peer) => nodeNameOf(cluster, peer.memberSlot));
  return (
    <>
      {said.peers.length - missing.length} of {said.peers.length}
      {!said.quorumConnected && ', no quorum'}
      {missing.length > 0 && <Note>not {missing.join(', ')}</Note>}
    </>
  );
}

/** Actions on a node. Changes open a preview first, which also shows why an action would be refused. */
function NodeActions({ node, clusterId }: { node: NodeView; clusterId: string }) {
  const { nodeId, name, hostId } = node;
  const stopped = node.condition === 'stopped' || node.service?.state === 'failed';
  const item = (verb: string, onClick: () => void) => ({
    needsEngine: true,
    testId: `action-${verb}-${name}`,
    onClick,
  });
  const request = (kind: 'nodeStart' | 'nodeStop' | 'nodeRestart' | 'nodeKill') => () =>
    ask({ kind, clusterId, nodeId });
  const start = request('nodeStart');
  return (
    <div className="flex justify-end gap-1.5">
      {stopped && (
        <Button needsEngine size="sm" data-testid={`action-start-${name}`} aria-label={`Start ${name}`} onClick={start}>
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
          {...item('failover', () => ask({ kind: 'failover', clusterId, target: nodeId }))}
          disabled={node.condition !== 'follower'}
        >
          Make leader…
        </MenuItem>
        <MenuItem {...item('restart', request('nodeRestart'))}>Restart…</MenuItem>
        {!stopped && <MenuItem {...item('stop', request('nodeStop'))}>Stop…</MenuItem>}
        <MenuItem
          onClick={() => goTo({ screen: 'cluster', clusterId, tab: 'journal', nodeId })}
          testId={`action-journal-${name}`}
        >
          Show logs
        </MenuItem>
        <MenuItem
          {...item('terminal', () =>
            openTerminal({ hostId, host: fleet.get()?.hosts.find((each) => each.hostId === hostId)?.name ?? name }),
          )}
        >
          Open terminal on host
        </MenuItem>
        {!stopped && (
          <MenuItem {...item('kill', request('nodeKill'))} danger>
            Kill with SIGKILL…
          </MenuItem>
        )}
      </Menu>
    </div>
  );
}

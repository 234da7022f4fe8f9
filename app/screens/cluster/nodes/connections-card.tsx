import { useMutation } from '@tanstack/react-query';
import { CONSOLE_MEMBER_SLOT } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import { isProbeFailure, type ProbePathState } from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView, NodeView } from '../../../../electron/contract/model/model.ts';
import { remedyActionsOf } from '../../../dialogs/remedy-actions.ts';
import { lastKnownNodeState } from '../../../live/last-known.ts';
import { engineCalls } from '../../../state/calls.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { HostHealthIcon } from '../../../ui/condition.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { AgeLabelIfStale } from '../../../ui/figures.tsx';
import { formatAge } from '../../../words/format.ts';
import { isNodeDown } from '../topology/links.ts';
import { NodeMatrix } from '../topology/node-matrix.tsx';

const portWords: Readonly<Record<ProbePathState, string>> = {
  untried: 'not checked yet',
  notWatched: 'not monitored',
  ok: '✓',
  dropped: '✕ times out',
  rejected: '✕ refused',
  closed: '✕ closed immediately',
  expired: '✕ certificate expired',
  unresolved: '✕ unknown name',
  untrusted: '✕ wrong certificate',
  unanswered: '✕ no response',
};

const cell = 'name rounded-md border border-line px-2 py-1.5 text-center';

/** What each node, and this console, reaches of the other nodes: their peer ports and their client ports. */
export function NodeConnectivityCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, nodes, clients, health } = cluster;
  const isCurrent = useEngineConnected();
  const unwatch = useMutation(engineCalls.probes.unwatch.mutationOptions());
  const pathOf = (from: number, to: NodeView) =>
    isCurrent ? clients?.paths.find((one) => one.from === from && one.to === to.memberSlot) : undefined;
  const up = nodes.filter((node) => node.standing === 'voter' && node.sample !== null);
  const isUntried = (from: NodeView, to: NodeView) =>
    from !== to && (pathOf(from.memberSlot, to)?.state ?? 'untried') === 'untried';
  const untried = up.filter((to) => clients && up.some((from) => isUntried(from, to))).map(({ name }) => name);
  const clientPort = (from: number, to: NodeView) => {
    if (clients === undefined || to.standing !== 'voter') return null;
    if (isNodeDown(to, isCurrent))
      return from === CONSOLE_MEMBER_SLOT && <p className="text-faint">{`${to.name} ${to.condition}`}</p>;
    const path = pathOf(from, to);
    const state = path?.state ?? 'untried';
    if ((state === 'ok' || state === 'untried') && from !== CONSOLE_MEMBER_SLOT) return null;
    return (
      <p className={isProbeFailure(state) ? 'text-bad' : 'text-dim'}>
        {state !== 'ok' && state !== 'untried' && 'client port '}
        {portWords[state]}
        {path?.isThroughSsh && ' through SSH'}
      </p>
    );
  };
  const renderCell = (from: NodeView, to: NodeView) => {
    if (from === to) return clientPort(from.memberSlot, to);
    const down = [from, to].find((node) => isNodeDown(node, isCurrent));
    if (down)
      return (
        <p className={cn(cell, 'bg-raise/40 text-faint')}>
          {down.name} {down.condition}
        </p>
      );
    const { text, tone } = peerLinkOf(from, to, isCurrent);
    return (
      <div className={cn(cell, tone)}>
        {text}
        {isCurrent && from.sample !== null && from.standing === 'voter' && clientPort(from.memberSlot, to)}
      </div>
    );
  };
  return (
    <Card
      title="Connections"
      help="Each cell shows the round-trip time to a peer, or when its last message arrived there (✕). The nodes and this console also send a read to each client port every few seconds. A cell mentions the client port if it fails."
    >
      <NodeMatrix
        nodes={nodes}
        renderCell={renderCell}
        renderHeader={(name, node, side) => (
          <>
            {name}
            {side === 'from' && <AgeLabelIfStale seen={lastKnownNodeState(node)} />}
          </>
        )}
      >
        {clients && (
          <tr>
            <th scope="row" className="pr-2 text-left font-normal whitespace-nowrap">
              this console
            </th>
            {nodes.map((to) => (
              <td key={to.nodeId} className={cell}>
                {clientPort(CONSOLE_MEMBER_SLOT, to)}
              </td>
            ))}
          </tr>
        )}
      </NodeMatrix>
      {untried.length > 0 && (
        <p className="mt-1.5 text-dim">Not every node has checked the client port of {formatList(untried)} yet.</p>
      )}
      {health.remedies?.some(({ kind }) => kind === 'unwatchPorts') && (
        <Button
          needs="probes.unwatch"
          className="mt-2"
          title="For client ports that you blocked on purpose. Each connection is ignored only until it works again."
          disabled={unwatch.isPending}
          onClick={() => unwatch.mutate({ clusterId })}
        >
          Ignore the failing connections
        </Button>
      )}
      <FailureNote failure={unwatch.error} />
      <Placement cluster={cluster} />
    </Card>
  );
}

/** Only the receiver knows whether messages arrive. */
export function peerLinkOf(from: NodeView, to: NodeView, isCurrent: boolean): { text: string; tone?: string } {
  const peer = lastKnownNodeState(to).sample?.peers.find(({ memberSlot }) => memberSlot === from.memberSlot);
  if (peer === undefined) return { text: 'unknown', tone: 'hatched text-unknown' };
  const isHeard = to.hears?.includes(from.memberSlot);
  if (!isCurrent || to.sample === null)
    return { text: isHeard ? 'was connected' : '✕ had no contact', tone: 'border-dashed text-faint' };
  if (isHeard) return { text: peer.roundTripMs === null ? 'connected' : formatDuration(peer.roundTripMs) };
  const text = peer.heardMsAgo === null ? '✕ no contact yet' : `✕ ${formatAge(peer.heardMsAgo)} ago`;
  return { text, tone: 'border-dashed border-fault bg-faultwash text-fault' };
}

/** Which racks and sites the cluster can lose, and whether its leader is in the preferred site. */
function Placement({ cluster }: { cluster: ClusterView }) {
  const { survival = [], leaderSite } = cluster;
  if (survival.length === 0 && leaderSite === undefined) return null;
  return (
    <ul data-testid="placement" className="name mt-2.5 grid gap-1.5 border-t border-line pt-2.5">
      {survival.map(({ key, text, stopsWrites, unknown }) => (
        <li key={key} className="grid grid-cols-[auto_1fr] items-start gap-2">
          <HostHealthIcon level={stopsWrites.length > 0 ? 'warn' : unknown.length > 0 ? 'unknown' : 'ok'} />
          {text}
        </li>
      ))}
      {leaderSite && (
        <li className="grid grid-cols-[auto_1fr] items-start gap-2">
          <HostHealthIcon level={leaderSite.isThere === null ? 'unknown' : leaderSite.isThere ? 'ok' : 'warn'} />
          {leaderSite.text}
          {remedyActionsOf(leaderSite.remedies, cluster).map(({ label, run, needs }) => (
            <Button
              key={label}
              needsEngine
              needs={needs}
              size="sm"
              className="col-start-2 justify-self-start"
              onClick={run}
            >
              {label}
            </Button>
          ))}
        </li>
      )}
    </ul>
  );
}

/** One row for each node and its host. A figure is marked only if the engine has found it to be a trouble. */
import { formatPercent } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HealthReason } from '../../../../electron/contract/host-health.ts';
import { type ClusterView, formatBallot, type NodeView } from '../../../../electron/contract/model.ts';
import { useHosts } from '../../../live/fleet.ts';
import { diskRatio, memoryRatio } from '../../../live/host-figures.ts';
import { useHostHealths } from '../../../live/host-health.ts';
import { knownOfHost, knownOfNode } from '../../../live/last-known.ts';
import { useNodeState, washOf } from '../../../live/node-state.ts';
import { cn } from '../../../ui/class-names.ts';
import { AgeIfOld, Figure, Share } from '../../../ui/figures.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { etcdNames } from '../../../words/etcd-names.ts';
import { formatCount, formatMs } from '../../../words/format.ts';
import { lagInWords } from '../../../words/lag.ts';
import { unmeasured } from '../../../words/unmeasured.ts';
import { NodeName, NodeStateCell } from '../node-cells.tsx';

const columns = [
  ['node', 'w-[17%] pl-3.5'],
  ['role', 'w-[18%]'],
  ['last slot', 'w-[10%]', etcdNames.chosen],
  ['lag', 'w-[10%]', 'Committed log entries that the node does not have yet'],
  ['disk sync', 'w-[9%]', 'fsync latency, p99'],
  ['CPU', 'w-[12%]'],
  ['memory', 'w-[12%]'],
  ['disk used', 'w-[12%]'],
] as const;

export function NodeSummary({ cluster }: { cluster: ClusterView }) {
  return (
    <section aria-label="Nodes" className="surface overflow-x-auto">
      <table className="w-full border-collapse text-left whitespace-nowrap">
        <TableHead columns={columns} />
        <tbody>
          {cluster.nodes.map((node) => (
            <Row key={node.nodeId} node={node} cluster={cluster} />
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Row({ node, cluster }: { node: NodeView; cluster: ClusterView }) {
  const state = useNodeState(node, cluster);
  const { sample, service, ...seen } = knownOfNode(node);
  const { hostId } = node;
  const host = useHosts().find((one) => one.hostId === hostId);
  const ofHost = host && knownOfHost(host);
  const reasons = useHostHealths().find((one) => one.hostId === hostId)?.reasons ?? [];
  const isFound = (figure: HealthReason['figure']) => reasons.some((one) => one.figure === figure);
  const isSlow = state.diagnoses.some(({ kind }) => kind === 'diskSlow' || kind === 'diskHangs');
  // No sync ends in most seconds of a slow disk.
  const syncMs =
    sample?.fsyncLatency.p99Ms ?? ((isSlow && Math.max(sample?.slowSyncMs ?? 0, sample?.writePendingMs ?? 0)) || null);
  const isBusy = cluster.health.overload?.hostIds.includes(hostId) === true;
  // A host with a limit is short of CPU while it uses little.
  const waiting = (ofHost?.sample?.pressure.cpu?.someAvg10 ?? 0) / 100;
  // A stopped node has no values. They are not unknown.
  const figure = (value: string | null) =>
    sample === null && service?.state === 'stopped' ? (
      <span className="text-faint">–</span>
    ) : (
      <Figure value={value} seen={seen} />
    );
  const share = (ratio: number | null | undefined, isHigh: boolean) => (
    <td className="pr-3">
      <Share ratio={ratio ?? null} seen={ofHost ?? seen} isHigh={isHigh} />
    </td>
  );
  return (
    <tr className={cn('h-[clamp(28px,3.6vh,40px)] border-t border-line', washOf(state))}>
      <NodeName node={node} isOneLine />
      <NodeStateCell node={node} state={state} isOneLine>
        {state.condition === 'leader' && state.trouble === null && sample !== null && (
          <span className="text-2xs text-dim" title={etcdNames.ballot}>
            ballot {formatBallot(sample.leaderBallot)}
          </span>
        )}
        <AgeIfOld seen={seen} />
      </NodeStateCell>
      <td className="pr-3" data-testid={`decided-${node.name}`} data-decided={sample?.decidedUpTo}>
        {figure(sample && formatCount(node.position?.slot ?? sample.decidedUpTo))}
      </td>
      <td className={cn('pr-3', Boolean(node.position?.lagSlots) && 'font-semibold text-warn')}>
        {figure(state.condition === 'unknown' ? null : lagInWords(node))}
      </td>
      <td className={cn('pr-3', isSlow && 'font-semibold text-warn')}>
        {figure(syncMs === null ? sample && unmeasured([sample]) : `${formatMs(syncMs)} ms`)}
      </td>
      {isBusy && waiting > (ofHost?.sample?.cpuRatio ?? 0) ? (
        <td className="pr-3 font-medium text-warn">tasks wait {formatPercent(waiting)}</td>
      ) : (
        share(ofHost?.sample?.cpuRatio, isBusy)
      )}
      {share(host && memoryRatio(host), isFound('memory'))}
      {share(host && diskRatio(host), isFound('diskSpace'))}
    </tr>
  );
}

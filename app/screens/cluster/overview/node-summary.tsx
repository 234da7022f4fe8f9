/** One row for each node and its host. A figure is marked only if the engine has diagnosed a problem with it. */
import { type ClusterView, type NodeView } from '../../../../electron/contract/model/model.ts';
import { useHosts } from '../../../live/fleet.ts';
import { hostDiskUsedRatio } from '../../../live/host-figures.ts';
import { useHostHealths } from '../../../live/host-health.ts';
import { lastKnownHostState, lastKnownNodeState } from '../../../live/last-known.ts';
import { useNodeDisplayState, nodeRowBackground } from '../../../live/node-state.ts';
import { cn } from '../../../ui/class-names.ts';
import { AgeLabelIfStale, MetricValue, PercentBar } from '../../../ui/figures.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { paxosTermTooltips } from '../../../words/etcd-names.ts';
import { formatCount } from '../../../words/format.ts';
import { describeLag } from '../../../words/lag.ts';
import { NodeName, NodeStateCell } from '../node-cells.tsx';

const columns = [
  ['node', 'pl-3.5'],
  ['role', ''],
  ['last slot', '', paxosTermTooltips.chosen],
  ['lag', '', 'Committed log entries that the node does not have yet'],
  ['disk used', ''],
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
  const state = useNodeDisplayState(node, cluster);
  const { sample, service, ...seen } = lastKnownNodeState(node);
  const { hostId } = node;
  const host = useHosts().find((one) => one.hostId === hostId);
  const ofHost = host && lastKnownHostState(host);
  const reasons = useHostHealths().find((one) => one.hostId === hostId)?.reasons ?? [];
  const isFull = reasons.some((one) => one.figure === 'diskSpace');
  // A stopped node has no values. They are not unknown.
  const figure = (value: string | null) =>
    sample === null && service?.state === 'stopped' ? (
      <span className="text-faint">–</span>
    ) : (
      <MetricValue value={value} seen={seen} />
    );
  return (
    <tr className={cn('h-[clamp(28px,3.6vh,40px)] border-t border-line', nodeRowBackground(state))}>
      <NodeName node={node} isOneLine />
      <NodeStateCell node={node} state={state} isOneLine>
        <AgeLabelIfStale seen={seen} />
      </NodeStateCell>
      <td className="pr-3" data-testid={`decided-${node.name}`} data-decided={sample?.decidedUpTo}>
        {figure(sample && formatCount(node.position?.slot ?? sample.decidedUpTo))}
      </td>
      <td className={cn('pr-3', Boolean(node.position?.lagSlots) && 'font-semibold text-warn')}>
        {figure(state.condition === 'unknown' ? null : describeLag(node))}
      </td>
      <td className="pr-3">
        <PercentBar ratio={host ? hostDiskUsedRatio(host) : null} seen={ofHost ?? seen} isHigh={isFull} />
      </td>
    </tr>
  );
}

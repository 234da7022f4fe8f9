import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView, NodeView } from '../../../electron/contract/model/model.ts';
import { inRestartOrder } from '../../../electron/shared/restart-order.ts';
import { NodeColourSwatch } from '../../ui/swatch.tsx';

/** The conditions in which a node counts as not working. A node whose host does not answer is not restarted at all. */
const OUT = new Set<NodeView['condition']>(['minority', 'paused', 'stopped', 'failed', 'starting']);

/** Explains a restart of all nodes one by one: the order, and how many failures the quorum tolerates meanwhile. */
export function RollingRestartNotice({ cluster }: { cluster: ClusterView }) {
  const { nodes, leader, quorum } = cluster;
  const order = inRestartOrder(nodes, ({ nodeId, condition }) => ({
    works: !OUT.has(condition),
    leads: nodeId === leader?.nodeId,
  }));
  const left = quorum.working - 1 - quorum.size;
  return (
    <>
      <ol className="flex flex-wrap gap-x-2 gap-y-1 rounded-lg border border-line bg-bg px-3 py-2" aria-label="Order">
        {order.map((node, at) => (
          <li key={node.nodeId} className="flex items-center gap-1.5">
            {at > 0 && (
              <span aria-hidden className="text-faint">
                →
              </span>
            )}
            <NodeColourSwatch memberSlot={node.memberSlot} />
            {node.name}
            {node.nodeId === leader?.nodeId && (
              <span className="text-xs text-faint">leader, transfers leadership before restarting</span>
            )}
          </li>
        ))}
      </ol>
      <p className="text-dim">
        Each node must catch up before the next one restarts.{' '}
        {left >= 0 &&
          (left === 0
            ? 'During each restart, the cluster keeps running but cannot tolerate a node failure. '
            : `During each restart, the cluster keeps running and tolerates ${pluralizeWithCommas(left, 'node failure')}. `)}
        If a node fails to start or catch up, the remaining nodes are not restarted.
      </p>
    </>
  );
}

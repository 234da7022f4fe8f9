/** How far a node is behind its cluster, in words. */
import type { ClusterView, NodeView } from '../../electron/contract/model.ts';
import { formatCompact } from './format.ts';

/** A node counts as in sync if it lacks only the slots that were written within this time. */
const ON_THE_WAY_SECONDS = 0.5;

/** "in sync", or "91 k behind". null: unknown. */
export function lagInWords(
  node: Pick<NodeView, 'behindSlots' | 'condition'>,
  { writesPerSecond }: Pick<ClusterView, 'writesPerSecond'>,
): string | null {
  if (node.behindSlots === null) return null;
  const onTheWay = Math.ceil((writesPerSecond ?? 0) * ON_THE_WAY_SECONDS);
  if (node.behindSlots > onTheWay) return `${formatCompact(node.behindSlots)} behind`;
  // The others may have gone on without it.
  return node.condition === 'minority' ? null : 'in sync';
}

/** How far a node is behind its cluster, in words. */
import type { NodeView } from '../../electron/contract/model.ts';
import { formatCompactCount } from './format.ts';

/** "in sync", or "91 k behind". null: unknown. */
export function describeLag({ position, condition }: Pick<NodeView, 'position' | 'condition'>): string | null {
  if (position === undefined) return null;
  if (position.lagSlots > 0) return `${formatCompactCount(position.lagSlots)} behind`;
  // The other nodes may have advanced without this node.
  return condition === 'minority' ? null : 'in sync';
}

/** How far a node is behind its cluster, in words. */
import type { NodeView } from '../../electron/contract/model/model.ts';
import { lagSlotsOf } from '../../electron/shared/node-figures.ts';
import { formatCompactCount } from './format.ts';

/** "in sync", or "91 k behind". null: unknown. */
export function describeLag(node: Pick<NodeView, 'position' | 'condition'>): string | null {
  const slots = lagSlotsOf(node);
  if (slots === null) return null;
  return slots === 0 ? 'in sync' : `${formatCompactCount(slots)} behind`;
}

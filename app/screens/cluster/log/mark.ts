/** The state of one slot on one node, as shown by a mark in the lanes, the legend and the details. */
import type { AcceptorView, SlotCell } from '../../../../electron/contract/monitoring/slots.ts';

export type SlotMarkKind = keyof typeof slotMarkLabels;

/** A command's mark shows whether the node has accepted, decided or applied it. No-ops and stop entries have their own marks. */
export function slotMarkOf(cell: SlotCell, { frontiers }: AcceptorView): SlotMarkKind {
  if (cell.state !== 'value') return cell.state;
  if (cell.kind !== 'command') return cell.kind;
  if (frontiers === null) return 'accepted';
  if (cell.slot <= frontiers.appliedUpTo) return 'applied';
  return cell.slot <= frontiers.decidedUpTo ? 'decided' : 'accepted';
}

export const slotMarkLabels = {
  applied: 'applied',
  decided: 'chosen, not applied yet',
  accepted: 'accepted',
  noOp: 'no-op',
  stopEntry: 'membership change',
  hole: 'hole',
  unwritten: 'chosen, not yet on disk',
  faulty: 'faulty: lost or corrupted on disk',
  trimmed: 'compacted into a snapshot',
  unknown: 'unknown',
  none: 'nothing',
};

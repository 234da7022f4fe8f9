/** Combines the answers of several acceptors into one row per slot. */
import type { AcceptorProgress, StoredSlot } from '../../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import type { AcceptorView, SlotCell, SlotRow } from '../../../../contract/monitoring/slots.ts';
import { judgeSlot } from './judge-slot.ts';

export interface AcceptorAnswer {
  readonly acceptor: AcceptorView;
  /** What the acceptor holds in the requested slots. Missing slots are empty. Without an answer, the list is empty. */
  readonly held: readonly StoredSlot[];
}

/** Rows from `fromSlot` to `upToSlot`, inclusive. */
export function slotRows(
  { fromSlot, upToSlot }: { readonly fromSlot: number; readonly upToSlot: number },
  answers: readonly AcceptorAnswer[],
): SlotRow[] {
  const lanes = answers.map(({ acceptor, held }) => ({
    acceptor,
    held: new Map(held.map((each) => [each.slot, each])),
  }));
  return Array.from({ length: upToSlot - fromSlot + 1 }, (_, at) => {
    const slot = fromSlot + at;
    const copies = lanes.map(({ acceptor, held }) => ({
      acceptor,
      cell: held.get(slot) ?? withoutValue(slot, acceptor.frontiers),
    }));
    return { slot, judgement: judgeSlot(slot, copies), cells: copies.map(({ cell }) => cell) };
  });
}

function withoutValue(slot: number, frontiers: AcceptorProgress | null): SlotCell {
  if (frontiers === null) return { slot, state: 'unknown' };
  if (slot < frontiers.firstSlot) return { slot, state: 'trimmed' };
  if (slot <= frontiers.decidedUpTo) return { slot, state: 'unwritten' };
  return { slot, state: slot < frontiers.acceptedUpTo ? 'hole' : 'none' };
}

/** Important positions in the log, such as its start and the first hole. */
import type { AcceptorProgress } from '../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import type { AcceptorView } from '../../../../electron/contract/monitoring/slots.ts';
import { formatCount } from '../../../words/format.ts';

export interface PaxosLogLandmark {
  readonly name: string;
  /** null: none or unknown. */
  readonly slot: number | null;
  /** The node's name, if the position belongs to one node. */
  readonly of: string | null;
  /** "6,981", or "at most 6,981" if a node that does not answer could have a lower one. */
  readonly text: string;
}

/** The first slot that any node's log still has. 1 if no node answers. */
export function firstRetainedSlot(acceptors: readonly AcceptorView[]): number {
  const begins = acceptors.flatMap(({ frontiers }) => frontiers?.firstSlot ?? []);
  return begins.length === 0 ? 1 : Math.min(...begins);
}

export function paxosLogLandmarksOf(acceptors: readonly AcceptorView[]): PaxosLogLandmark[] {
  const answered = acceptors.flatMap(({ name, frontiers }) => (frontiers === null ? [] : [{ name, frontiers }]));
  const isWhole = answered.length === acceptors.length;
  const find = (pick: (frontiers: AcceptorProgress) => number | null) =>
    answered
      .map(({ name, frontiers }) => ({ of: name, slot: pick(frontiers) }))
      .filter((one): one is { of: string; slot: number } => one.slot !== null)
      .sort((left, right) => left.slot - right.slot);
  /** The lowest position of all nodes. A node that does not answer could have a lower one. */
  const lowest = (name: string, pick: (frontiers: AcceptorProgress) => number | null): PaxosLogLandmark => {
    const { of = null, slot = 0 } = find(pick)[0] ?? {};
    if (slot === 0) return { name, slot: null, of, text: isWhole || of !== null ? 'none' : 'unknown' };
    return { name, slot, of, text: `${isWhole || slot === 1 ? '' : 'at most '}${formatCount(slot)}` };
  };
  const decided = find(({ decidedUpTo }) => decidedUpTo).at(-1)?.slot ?? null;
  return [
    lowest('Log start', ({ firstSlot }) => firstSlot),
    lowest('First hole', ({ firstHole }) => firstHole),
    lowest('Applied on all nodes', ({ appliedUpTo }) => appliedUpTo),
    {
      name: 'Chosen',
      slot: decided || null,
      of: null,
      text: decided === null ? 'unknown' : decided === 0 ? 'none' : formatCount(decided),
    },
  ];
}

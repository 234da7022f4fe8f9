/** The replicated machine of a scenario: the last value that a client wrote. A value that is chosen twice is applied once. */
import type { Slot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import { type Barrier, decodeBarrier } from '../../../cluster-node/shared/contract/cluster/barrier.ts';
import { slotValueKindOf } from '../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import { textOf } from './narration.ts';

export interface Machine {
  readonly appliedUpTo: Slot;
  /** What a read sees; null: nothing was written. */
  readonly state: string | null;
  readonly applied: ReadonlySet<string>;
  readonly barrier: Barrier | null;
}

export const EMPTY_MACHINE: Machine = { appliedUpTo: 0, state: null, applied: new Set(), barrier: null };

export function executed({ state, applied, barrier }: Machine, slot: Slot, value: Uint8Array): Machine {
  const text = textOf(value);
  const isNews = slotValueKindOf(value) === 'command' && !applied.has(text);
  return isNews
    ? { appliedUpTo: slot, state: text, applied: new Set([...applied, text]), barrier }
    : { appliedUpTo: slot, state, applied, barrier: decodeBarrier(value) ?? barrier };
}

/** When slots of the log were applied, here or at another node. A time may be too late, but never too early. */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';

/** Old marks are thinned out, which makes a slot look younger by at most this share of its age. */
const PRECISION = 1 / 16;

export interface SlotApplyTime {
  readonly slot: Slot;
  /** This slot and all before it were applied by then. */
  readonly atMs: number;
}

export class SlotApplyTimes {
  /** Invariant: slots and times both ascend. */
  marks: readonly SlotApplyTime[] = [];

  /** Infinity: unknown. */
  of(slot: Slot): number {
    let [low, high] = [0, this.marks.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.marks[middle] as SlotApplyTime).slot < slot) low = middle + 1;
      else high = middle;
    }
    return this.marks[low]?.atMs ?? Number.POSITIVE_INFINITY;
  }

  add(more: readonly SlotApplyTime[], nowMs: number): void {
    const kept: SlotApplyTime[] = [];
    for (const mark of [...this.marks, ...more].sort((a, b) => a.atMs - b.atMs || b.slot - a.slot)) {
      if (mark.slot <= (kept.at(-1)?.slot ?? -1)) continue;
      const before = kept.at(-2);
      if (before !== undefined && mark.atMs - before.atMs <= (nowMs - mark.atMs) * PRECISION) kept.pop();
      kept.push(mark);
    }
    this.marks = kept;
  }

  forgetBelow(slot: Slot): void {
    this.marks = this.marks.filter((mark) => mark.slot >= slot);
  }
}

/** Trims the log below a snapshot, but keeps a bounded part of the log that is not archived yet. */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { SnapshotRule } from '../../kv/snapshot-schedule.ts';
import { productionLogSizes } from '../../storage/sizes.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import { logSlotsToRetain } from './retained-slots.ts';

type Log = Pick<NodeStorage, 'firstSlot' | 'baseSlot' | 'bytesBetween' | 'trimBelow'>;

export class LogTrimmer {
  readonly #log: Log;
  readonly #rule: SnapshotRule | null | undefined;
  #snapshotSlot: Slot;
  #retention: { readonly fromSlot: Slot; readonly mostBytes: number } | null = null;

  constructor(log: Log, rule?: SnapshotRule | null) {
    this.#log = log;
    this.#rule = rule;
    this.#snapshotSlot = log.baseSlot;
  }

  /** About how much of the log a snapshot covers. */
  get keptBytes(): number {
    return this.#log.bytesBetween(this.#log.firstSlot, this.#snapshotSlot);
  }

  /** A durable snapshot covers everything up to this slot. */
  trim(snapshotSlot: Slot): void {
    this.#snapshotSlot = snapshotSlot;
    // This fails only when the log is closed (LogClosedError); a disk failure ends the process anyway.
    void this.#log.trimBelow(snapshotSlot, snapshotSlot + 1 - this.#keptFrom()).catch(() => undefined);
  }

  /** `mostBytes` limits the log below the snapshot. Trims at once, since the next snapshot may be far off. */
  keep(retention: { readonly fromSlot: Slot; readonly mostBytes: number } | null): void {
    this.#retention = retention;
    const log = this.#log;
    if (this.#snapshotSlot < log.firstSlot) return;
    const freedBytes = log.bytesBetween(log.firstSlot, Math.min(this.#keptFrom(), this.#snapshotSlot));
    if (freedBytes > productionLogSizes.segmentBytes) this.trim(this.#snapshotSlot);
  }

  #keptFrom(): Slot {
    const [log, snapshotSlot] = [this.#log, this.#snapshotSlot];
    const forPeers = snapshotSlot + 1 - logSlotsToRetain(log, snapshotSlot, this.#rule);
    if (this.#retention === null) return forPeers;
    let [low, high] = [Math.max(this.#retention.fromSlot, log.firstSlot), forPeers];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (log.bytesBetween(middle, snapshotSlot) > this.#retention.mostBytes) low = middle + 1;
      else high = middle;
    }
    return high;
  }
}

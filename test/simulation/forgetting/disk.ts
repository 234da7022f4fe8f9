/** A disk in memory that can forget records which it has confirmed. */
import type { DurablePaxosRecord } from '../../../cluster-node/paxos/interface.ts';
import { MemoryDisk } from '../../../cluster-node/programs/simulator/memory-disk.ts';

export class ForgetfulDisk extends MemoryDisk {
  readonly #records: DurablePaxosRecord[] = [];

  get syncedUpTo(): number {
    return this.#records.length;
  }

  get votedUpTo(): number {
    return this.#records.findLastIndex(({ kind }) => kind !== 'decided') + 1;
  }

  /** The disk as it was when it had this many records. */
  backAt(count: number): ForgetfulDisk {
    const disk = new ForgetfulDisk();
    for (const record of this.#records.slice(0, count)) disk.keep(record);
    return disk;
  }

  protected override keep(record: DurablePaxosRecord): void {
    super.keep(record);
    this.#records.push(record);
  }
}

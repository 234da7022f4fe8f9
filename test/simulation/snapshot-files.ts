/** The snapshots on one node's disk: the last two, so that the newest may be damaged. They outlive the process. */
import type { Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { Configuration } from '../../cluster-node/shared/contract/cluster/configuration.ts';
import type { MachineSnapshot } from './register-machine.ts';

const KEPT = 2;

export interface Snapshot {
  /** Everything up to here is in it. */
  readonly slot: Slot;
  readonly machine: MachineSnapshot;
  /** In force after `slot`. */
  readonly configuration: Configuration;
}

export class SnapshotFiles {
  /** A snapshot was damaged and has not been replaced yet. */
  isDamaged = false;
  #sound: Snapshot[] = [];

  /** The newest that can be read. */
  get newest(): Snapshot | null {
    return this.#sound.at(-1) ?? null;
  }

  /** Those that can be read, the newest first. */
  get all(): readonly Snapshot[] {
    return this.#sound.toReversed();
  }

  get count(): number {
    return this.#sound.length;
  }

  /** Stores the snapshot durably. */
  add(snapshot: Snapshot): void {
    if (snapshot.slot <= (this.newest?.slot ?? 0)) return;
    this.#sound.push(snapshot);
    this.#sound = this.#sound.slice(-KEPT);
    if (this.#sound.length === KEPT) this.isDamaged = false;
  }

  /** Loses or corrupts the newest `count` snapshots. */
  damage(count: number): void {
    this.#sound = this.#sound.slice(0, Math.max(0, this.#sound.length - count));
    this.isDamaged = true;
  }
}

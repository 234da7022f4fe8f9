/**
 * Writes a snapshot when the writes pause after a burst, so that no start has to execute that burst again. All nodes see
 * the same pause, so they stand at the same slot and compare these snapshots like the others.
 */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import { logCatchUpCostBytes } from './snapshot-offers.ts';
import type { SnapshotManager } from './snapshots.ts';
import type { StateManager } from './state-manager.ts';

const PAUSE_MS = 500;
/** The minimum startup work that a new snapshot must save, measured in snapshot bytes. */
const WORTH = { bytes: 16 * 1024 * 1024, ofSnapshot: 1 / 4 };

interface NewestSnapshot {
  readonly slot: Slot;
  readonly fileBytes: number;
  /** A new snapshot would be this much smaller. */
  readonly compactedBytes: number;
}

export class IdleSnapshotTrigger {
  readonly #log: Pick<NodeStorage, 'bytesBetween'>;
  #slot: Slot | null = null;
  #dueAtMs = Number.POSITIVE_INFINITY;

  constructor(log: Pick<NodeStorage, 'bytesBetween'>) {
    this.#log = log;
  }

  /** Call this often; `nowMs` is monotonic. */
  tick(state: StateManager, snapshots: SnapshotManager, nowMs: number): void {
    const { isSettled, appliedUpTo } = state.machine;
    if (!isSettled || !snapshots.isAtRest) return;
    const { slot = 0, fileBytes = 0 } = snapshots.newest ?? {};
    const compactedBytes = Math.max(0, -snapshots.grownBytes(state.machine));
    if (this.isDue(appliedUpTo, { slot, fileBytes, compactedBytes }, nowMs)) state.takeSnapshot();
  }

  /** Returns true at most once per pause. */
  isDue(slot: Slot, newest: NewestSnapshot, nowMs: number): boolean {
    // Idle time right after a start does not count as a pause.
    if (slot !== (this.#slot ?? slot)) this.#dueAtMs = nowMs + PAUSE_MS;
    this.#slot = slot;
    if (nowMs < this.#dueAtMs) return false;
    this.#dueAtMs = Number.POSITIVE_INFINITY;
    const { slot: covered, fileBytes, compactedBytes } = newest;
    const cost = compactedBytes + logCatchUpCostBytes(slot - covered, this.#log.bytesBetween(covered + 1, slot));
    return cost >= Math.max(WORTH.bytes, fileBytes * WORTH.ofSnapshot);
  }
}

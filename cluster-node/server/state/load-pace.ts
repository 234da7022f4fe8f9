/**
 * Decides how fast a node writes a snapshot, which all nodes take at the same slot.
 *
 * Under load, a large snapshot advances with the log. It then takes a small, steady share of each node, and ends before
 * the next one is due, however fast the log grows. Otherwise the nodes take turns at full speed, so that a majority is
 * free to answer. All nodes apply the same log, so they see a load end together, and the turns begin again from there.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KeyValueMachine } from '../../kv/machine.ts';

/** A smaller snapshot is over too soon to matter. */
const MIN_PACED_BYTES = 16 * 1024 * 1024;
/** The node is under load while it applies this many slots within this time. */
const LOAD = { slots: 250, ms: 500 };
/** Snapshot bytes for each applied slot or byte: 1.5 times what kv/snapshot-schedule.ts requires. */
const EARNED = { perSlot: 768, perByte: 3 };
/** An open snapshot keeps compacted versions in memory, so it never takes longer than this under load. */
const MAX_DURATION_MS = 60_000;
const WAIT_MS = 20;

type AppliedLog = Pick<KeyValueMachine, 'appliedUpTo' | 'appliedBytes'>;

export interface SnapshotPace {
  readonly machine: AppliedLog;
  readonly totalBytes: number;
  /** The time that the nodes before this one need at full speed. */
  readonly turnAfterMs: number;
  /** The snapshot follows another at once. The nodes finished that one at different times, so they already take turns. */
  readonly isInTurn: boolean;
  /** While this is true, the snapshot does not advance with the log, but takes its turn. */
  readonly isUrgent: () => boolean;
}

export class SnapshotThrottle {
  readonly #pace: SnapshotPace;
  #last: AppliedLog & { readonly atMs: number };
  /** When the machine last completed `LOAD.slots`. */
  #loaded: { readonly slot: number; readonly atMs: number };
  #wasUnderLoad = false;
  #allowedBytes = 0;
  #turnAtMs: number;

  constructor(pace: SnapshotPace, nowMs: number) {
    const { appliedUpTo, appliedBytes } = pace.machine;
    this.#pace = pace;
    this.#last = { appliedUpTo, appliedBytes, atMs: nowMs };
    this.#loaded = { slot: appliedUpTo, atMs: nowMs };
    this.#turnAtMs = pace.isInTurn ? nowMs : nowMs + pace.turnAfterMs;
  }

  /** Whether a snapshot that has written this much must wait. */
  isAhead(writtenBytes: number, nowMs: number): boolean {
    const { machine, totalBytes, turnAfterMs, isUrgent } = this.#pace;
    const { appliedUpTo, appliedBytes } = machine;
    this.#allowedBytes += Math.max(
      EARNED.perSlot * (appliedUpTo - this.#last.appliedUpTo),
      EARNED.perByte * (appliedBytes - this.#last.appliedBytes),
      (totalBytes * (nowMs - this.#last.atMs)) / MAX_DURATION_MS,
    );
    this.#last = { appliedUpTo, appliedBytes, atMs: nowMs };
    if (totalBytes >= MIN_PACED_BYTES && this.#isUnderLoad(nowMs) && !isUrgent()) {
      // The nodes before this one have written at least as much.
      this.#turnAtMs = nowMs + turnAfterMs * Math.max(0, 1 - writtenBytes / totalBytes);
      return writtenBytes > this.#allowedBytes;
    }
    this.#allowedBytes = writtenBytes;
    return nowMs < this.#turnAtMs;
  }

  #isUnderLoad(nowMs: number): boolean {
    const slot = this.#pace.machine.appliedUpTo;
    const isRecent = nowMs - this.#loaded.atMs <= LOAD.ms;
    if (slot - this.#loaded.slot >= LOAD.slots) {
      this.#wasUnderLoad = isRecent;
      this.#loaded = { slot, atMs: nowMs };
    }
    return this.#wasUnderLoad && isRecent;
  }
}

export async function* throttleSnapshotChunks(
  chunks: Iterable<Uint8Array>,
  pace: SnapshotPace,
  mayWait: () => boolean,
): AsyncGenerator<Uint8Array, void, void> {
  const throttle = new SnapshotThrottle(pace, performance.now());
  let writtenBytes = 0;
  for (const chunk of chunks) {
    yield chunk;
    writtenBytes += chunk.length;
    while (throttle.isAhead(writtenBytes, performance.now()) && mayWait()) await sleep(WAIT_MS);
  }
}

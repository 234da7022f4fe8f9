/**
 * Spreads a large snapshot over time while many writes arrive, so that it takes a small, steady share of the node. The
 * snapshot advances with the log, and therefore ends before the next one is due, however fast the log grows.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KeyValueMachine } from '../../kv/machine.ts';

/** A smaller snapshot is over too soon to matter. */
const MIN_PACED_BYTES = 16 * 1024 * 1024;
/** The node is under load while it applies this many slots within this time. */
const LOAD = { slots: 250, ms: 500 };
/** Snapshot bytes for each applied slot or byte: 1.5 times what kv/snapshot-schedule.ts requires. */
const EARNED = { perSlot: 768, perByte: 3 };
/** An open snapshot keeps compacted versions in memory, so pacing never stretches it beyond this. */
const MAX_DURATION_MS = 60_000;
const WAIT_MS = 20;

type AppliedLog = Pick<KeyValueMachine, 'appliedUpTo' | 'appliedBytes'>;

export class SnapshotThrottle {
  readonly #machine: AppliedLog;
  readonly #totalBytes: number;
  #last: AppliedLog & { readonly atMs: number };
  /** When the machine last completed `LOAD.slots`. */
  #loaded: { readonly slot: number; readonly atMs: number };
  #wasUnderLoad = false;
  #allowedBytes = 0;

  constructor(machine: AppliedLog, totalBytes: number, nowMs: number) {
    const { appliedUpTo, appliedBytes } = machine;
    this.#machine = machine;
    this.#totalBytes = totalBytes;
    this.#last = { appliedUpTo, appliedBytes, atMs: nowMs };
    this.#loaded = { slot: appliedUpTo, atMs: nowMs };
  }

  /** Whether a snapshot that has written this much must wait. */
  isAhead(writtenBytes: number, nowMs: number): boolean {
    const { appliedUpTo, appliedBytes } = this.#machine;
    this.#allowedBytes += Math.max(
      EARNED.perSlot * (appliedUpTo - this.#last.appliedUpTo),
      EARNED.perByte * (appliedBytes - this.#last.appliedBytes),
      (this.#totalBytes * (nowMs - this.#last.atMs)) / MAX_DURATION_MS,
    );
    this.#last = { appliedUpTo, appliedBytes, atMs: nowMs };
    if (this.#totalBytes >= MIN_PACED_BYTES && this.#isUnderLoad(nowMs)) return writtenBytes > this.#allowedBytes;
    this.#allowedBytes = writtenBytes;
    return false;
  }

  #isUnderLoad(nowMs: number): boolean {
    const slot = this.#machine.appliedUpTo;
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
  { machine, totalBytes, mayWait }: { machine: AppliedLog; totalBytes: number; mayWait: () => boolean },
): AsyncGenerator<Uint8Array, void, void> {
  const pace = new SnapshotThrottle(machine, totalBytes, performance.now());
  let writtenBytes = 0;
  for (const chunk of chunks) {
    yield chunk;
    writtenBytes += chunk.length;
    while (pace.isAhead(writtenBytes, performance.now()) && mayWait()) await sleep(WAIT_MS);
  }
}

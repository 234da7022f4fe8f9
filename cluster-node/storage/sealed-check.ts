/** Reads the segments that the start has skipped (log/sealed.ts), while the node serves. */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { isNotFoundError, isOutOfDescriptorsError, LogClosedError } from './errors.ts';
import { readFully } from './files.ts';
import { logSegmentPath } from './log/commands.ts';
import type { LogDamage } from './log/damage.ts';
import type { LogEntryIndex } from './log/entry-index.ts';
import { checkSealedSegments, type SealedSegments } from './log/sealed.ts';
import type { LogDriver } from './log-driver.ts';
import { MMAP_THRESHOLD_BYTES } from './sizes.ts';

const RETRY_MS = 500;

interface SealedSegmentCheckDeps {
  readonly dataDir: string;
  /** null: the start has read everything. */
  readonly sealed: SealedSegments | null;
  readonly index: LogEntryIndex;
  readonly driver: Pick<LogDriver, 'planner'>;
}

export class SealedSegmentCheck {
  /** Entries up to this slot may be missing from the index; 0 once the check is done. */
  upTo: Slot;
  damages: readonly LogDamage[] = [];
  readonly #deps: SealedSegmentCheckDeps;
  #running: Promise<void> | null = null;
  #isClosed = false;

  constructor(deps: SealedSegmentCheckDeps) {
    this.#deps = deps;
    this.upTo = deps.sealed?.seal.acceptedUpTo ?? 0;
  }

  /** Checks once, however often it is called. Throws LogClosedError, or the system's error. */
  run(): Promise<void> {
    return (this.#running ??= this.#check());
  }

  /** Resolves when the index has all entries from this slot on. */
  async reach(slot: Slot): Promise<void> {
    if (Math.max(slot, this.#deps.index.firstSlot) <= this.upTo) await this.run();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running?.catch(() => undefined);
  }

  async #check(): Promise<void> {
    const { sealed, index, driver } = this.#deps;
    if (sealed === null) return;
    const memory = Buffer.allocUnsafeSlow(MMAP_THRESHOLD_BYTES);
    const steps = checkSealedSegments(sealed, index);
    let step = steps.next();
    while (!step.done) step = steps.next(await (step.value === null ? nextTurn(null) : this.#read(step.value, memory)));
    // The log may have been trimmed meanwhile.
    const firstFile = logSegmentPath(driver.planner.segmentFiles.first);
    this.damages = step.value.filter(({ file }) => file >= firstFile);
    this.upTo = 0;
  }

  async #read(segment: number, memory: Buffer): Promise<Buffer | null> {
    for (; !this.#isClosed; await sleep(RETRY_MS))
      try {
        const handle = await open(join(this.#deps.dataDir, logSegmentPath(segment)), 'r');
        return memory.subarray(0, await readFully(handle, memory, 0).finally(() => handle.close()));
      } catch (error) {
        if (isNotFoundError(error)) return null;
        if (!isOutOfDescriptorsError(error)) throw error;
      }
    throw new LogClosedError();
  }
}

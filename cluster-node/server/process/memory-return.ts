/**
 * Returns memory to the system. V8 frees a slab only in a full collection, which a calm node may not see for hours, and
 * it keeps a young generation of up to 128 MiB after a burst of requests.
 */
import { setFlagsFromString } from 'node:v8';
import { measureMemory } from 'node:vm';
import { residentBytes } from './resident-bytes.ts';

const MIB = 2 ** 20;
const POLL_MS = 2000;
/** A node is calm after it has used less than this share of a core for this long. */
const CALM = { load: 0.25, ms: 6000 };
/** V8 shrinks its heap eight seconds after a full collection. */
const SHRINK_MS = 12_000;
/** The wait after an attempt that work has cut short. */
const REST_MS = 60_000;
/** What a node needs besides its store once it is warm. Shrinking below this would only discard compiled code. */
const OWN_BYTES = 160 * MIB;
/** Freeing less than this does not justify a collection. */
const WORTH = { bytes: 16 * MIB, ofStore: 1 / 32 };

export interface ProcessMemory {
  residentBytes(): number;
  cpuMs(): number;
  /** Begins a full collection, which runs beside the other work. */
  collect(): void;
  /** Whether V8 prefers a small heap to speed. */
  setSaving(isSaving: boolean): void;
}

const ownProcess: ProcessMemory = {
  residentBytes,
  cpuMs: () => (process.cpuUsage().user + process.cpuUsage().system) / 1000,
  // Unlike `gc()`, this marks the heap in steps.
  collect: () => void measureMemory({ execution: 'eager' }).catch(() => undefined),
  setSaving: (isSaving) => setFlagsFromString(isSaving ? '--memory-saver-mode' : '--no-memory-saver-mode'),
};

export class MemoryReleaser {
  readonly #process: ProcessMemory;
  #checked = { atMs: 0, cpuMs: 0 };
  #busyAtMs = 0;
  /** The largest size of the store since the last collection. */
  #peakBytes = 0;
  /** The memory besides the store that shrinking has not returned. */
  #ownBytes = OWN_BYTES;
  #restsUntilMs = 0;
  #savesUntilMs: number | null = null;

  constructor(memory = ownProcess) {
    this.#process = memory;
  }

  /** Call this often; `nowMs` is monotonic. */
  poll(storeBytes: number, nowMs: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, storeBytes);
    const before = this.#checked;
    if (nowMs - before.atMs < POLL_MS) return;
    this.#checked = { atMs: nowMs, cpuMs: this.#process.cpuMs() };
    if (this.#checked.cpuMs - before.cpuMs > CALM.load * (nowMs - before.atMs)) this.#busyAtMs = nowMs;
    const worthBytes = Math.max(WORTH.bytes, storeBytes * WORTH.ofStore);
    const isShrinking = this.#beginsToShrink({ storeBytes, worthBytes }, nowMs);
    if (!isShrinking && this.#peakBytes - storeBytes < worthBytes) return;
    this.#peakBytes = storeBytes;
    this.#process.collect();
  }

  #beginsToShrink({ storeBytes, worthBytes }: { storeBytes: number; worthBytes: number }, nowMs: number): boolean {
    const ownBytes = this.#process.residentBytes() - storeBytes;
    const isCalm = nowMs - this.#busyAtMs >= CALM.ms;
    if (this.#savesUntilMs !== null) {
      if (isCalm && nowMs < this.#savesUntilMs) return false;
      this.#savesUntilMs = null;
      if (isCalm) this.#ownBytes = ownBytes;
      // Back off, because collecting a large heap itself makes the node look busy, and must not be repeated at once.
      else this.#restsUntilMs = nowMs + REST_MS;
      this.#process.setSaving(false);
    }
    this.#ownBytes = Math.max(OWN_BYTES, Math.min(this.#ownBytes, ownBytes));
    if (!isCalm || nowMs < this.#restsUntilMs || ownBytes < this.#ownBytes + worthBytes) return false;
    this.#savesUntilMs = nowMs + SHRINK_MS;
    this.#process.setSaving(true);
    return true;
  }
}

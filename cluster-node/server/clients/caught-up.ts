/**
 * Finds times up to which this node has every acknowledged write, so that a recovery can date its loss. Following a
 * leader proves nothing: the node may be far behind, or the leader replaced. A linearizable read does: once it is
 * answered, the node has applied all that was acknowledged before it began.
 */

const READ_WITHIN_MS = 10_000;

export interface CaughtUpMonitorDeps {
  readonly read: (timeoutMs: number) => Promise<void>;
  readonly hasLeader: () => boolean;
  /** Monotonic. */
  readonly nowMs: () => number;
  readonly nowUnixMs: () => number;
  readonly onCaughtUp?: () => void;
}

export class CaughtUpMonitor {
  readonly #deps: CaughtUpMonitorDeps;
  #isReading = false;
  /** When the last answered read began. */
  #proved: { readonly atMs: number; readonly atUnixMs: number } | null = null;

  constructor(deps: CaughtUpMonitorDeps) {
    this.#deps = deps;
  }

  prove(): void {
    const { read, hasLeader, nowMs, nowUnixMs } = this.#deps;
    if (this.#isReading || !hasLeader()) return;
    const began = { atMs: nowMs(), atUnixMs: nowUnixMs() };
    this.#isReading = true;
    void read(READ_WITHIN_MS)
      .then(() => {
        this.#proved = began;
        this.#deps.onCaughtUp?.();
      })
      // A read that fails proves nothing.
      .catch(() => undefined)
      .finally(() => (this.#isReading = false));
  }

  /** The latest Unix time up to which this node has every acknowledged write. null: none since the last call. */
  take(): number | null {
    const proved = this.#proved;
    this.#proved = null;
    if (proved === null) return null;
    // Use the earlier of two estimates: the wall clock may have been set back, and the monotonic clock stops during a
    // suspend.
    return Math.floor(Math.min(proved.atUnixMs, this.#deps.nowUnixMs() - (this.#deps.nowMs() - proved.atMs)));
  }
}

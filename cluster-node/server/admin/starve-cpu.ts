/**
 * Throttles the main thread as a cgroup's CPU quota does: it runs for a share of each period and stands still for the
 * rest. It sleeps instead of spinning, so other programs on the host lose nothing.
 */

/** The default period of Linux's `cpu.max`. */
const PERIOD_MS = 100;

/** Returns the function that ends it. */
export function starveCpu(cpuRatio: number, bites: () => boolean): () => void {
  const neverNotified = new Int32Array(new SharedArrayBuffer(4));
  const timer = setTimeout(() => {
    if (!bites()) return;
    Atomics.wait(neverNotified, 0, 0, PERIOD_MS * (1 - cpuRatio));
    // Sockets get their turn first, even if other timers use up the share.
    setImmediate(() => timer.refresh());
  }, PERIOD_MS * cpuRatio);
  return () => clearTimeout(timer);
}

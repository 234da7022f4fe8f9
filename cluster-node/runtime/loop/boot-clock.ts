/**
 * A monotonic clock that also runs while the machine is suspended. Read leases need it: a leader that was suspended
 * must know that its lease kept running. Node has no such clock (`performance.now` is CLOCK_MONOTONIC, which stops
 * during a suspend), so the missed time is added from /proc/uptime (CLOCK_BOOTTIME, proc(5)). In a virtual machine
 * that is frozen by its host, both clocks may stop: docs/internals/protocol.md.
 */
import { readFileSync } from 'node:fs';

/** Tolerance: /proc/uptime has a resolution of 10 ms, and the two clocks are not read at the same moment. */
const NOISE_MS = 50;

export interface ClockSources {
  /** Monotonic milliseconds that stop while the machine is suspended. */
  readonly monotonicMs: () => number;
  /** Milliseconds since the machine booted, including time suspended. */
  readonly sinceBootMs: () => number;
}

const systemSources: ClockSources = {
  monotonicMs: () => performance.now(),
  sinceBootMs: () => Number(readFileSync('/proc/uptime', 'latin1').split(' ')[0]) * 1000,
};

/**
 * Returns a function that gives milliseconds. It checks for a suspend at its first call in each turn of the event
 * loop. Throws at once when there is no /proc/uptime.
 */
export function bootClock({ monotonicMs, sinceBootMs }: ClockSources = systemSources): () => number {
  const between = sinceBootMs() - monotonicMs();
  if (!Number.isFinite(between)) throw new Error('/proc/uptime cannot be read as a time; leaseReads needs it');
  let sleptMs = 0;
  let isFresh = false;
  return () => {
    if (!isFresh) {
      isFresh = true;
      setImmediate(() => {
        isFresh = false;
      });
      const missedMs = sinceBootMs() - monotonicMs() - between;
      if (missedMs > sleptMs + NOISE_MS) sleptMs = missedMs;
    }
    return monotonicMs() + sleptMs;
  };
}

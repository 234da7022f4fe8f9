/** Puts the lines of a record on the reader's clock, even if the clock that wrote them was wrong. */
import type { Stamp } from './format.ts';

/** The two clocks of a stamp are not read at the same moment. A smaller difference is not a clock step. */
const SAME_CLOCK_MS = 250;

/** The returned function takes the stamps of one track, newest first, and returns the time of each. */
export function dater(now: Stamp): (stamp: Stamp) => number {
  let later = { stamp: now, atUnixMs: now.unixMs };
  let bootUnixMs = now.unixMs - now.uptimeMs;
  return (stamp) => {
    if (stamp.bootId === '') return stamp.unixMs;
    if (stamp.bootId !== later.stamp.bootId) bootUnixMs = endOfBoot(stamp, later) - stamp.uptimeMs;
    const byUptime = bootUnixMs + stamp.uptimeMs;
    later = { stamp, atUnixMs: Math.abs(byUptime - stamp.unixMs) < SAME_CLOCK_MS ? stamp.unixMs : byUptime };
    return later.atUnixMs;
  };
}

/**
 * The time of a boot's last line. Its clock was either right, or as wrong as that of the next boot's first line. In no
 * case was it written after the next boot began.
 */
function endOfBoot(last: Stamp, next: { readonly stamp: Stamp; readonly atUnixMs: number }): number {
  // A container's uptime may be that of the machine around it, which goes on.
  const latestUnixMs = next.atUnixMs - (next.stamp.uptimeMs < last.uptimeMs ? next.stamp.uptimeMs : 0);
  const possible = [last.unixMs, last.unixMs - (next.stamp.unixMs - next.atUnixMs)].filter(
    (unixMs) => unixMs <= latestUnixMs,
  );
  return possible.length === 0 ? latestUnixMs : Math.max(...possible);
}

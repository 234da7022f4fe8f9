/** Whether the independent client failed more after an advice was followed than it did in the trouble alone. */
import type { Period } from '../../../../electron/contract/basics/period.ts';
import type { Call } from './witness.ts';

/** The worst windows are compared, so that a long command cannot hide a short outage. */
const WINDOW_MS = 5000;
const BASELINE_MS = 7000;
const STEP_MS = 250;
/** Calls that may be on their way when a connection closes. */
const SPARED_CALLS = 2;

/** From the start of a command that changes the cluster, until its effect has been observed. */
export interface ObservedChange extends Period {
  /** A well-behaved client stops calling a node that has left the cluster. */
  readonly removedEndpoints: readonly number[];
}

export function harmOf(calls: readonly Call[], change: ObservedChange) {
  const own = calls.filter(({ endpoint }) => !change.removedEndpoints.includes(endpoint));
  const before = worstWindow(own, { fromUnixMs: change.fromUnixMs - BASELINE_MS, toUnixMs: change.fromUnixMs });
  const after = worstWindow(own, change);
  // Calls start at a steady rate, so counts are comparable. Chance explains two standard deviations.
  const byChance = 2 * Math.sqrt(before.failed * (1 - before.failed / Math.max(1, before.calls)));
  return { before, after, isHarmful: after.failed > before.failed + byChance + SPARED_CALLS };
}

/** Counts the calls that ended in the period, by their start: an advice may make waiting calls fail all at once. */
function worstWindow(calls: readonly Call[], { fromUnixMs, toUnixMs }: Period) {
  const ended = calls.filter((call) => call.toUnixMs >= fromUnixMs && call.toUnixMs < toUnixMs);
  let worst = { failed: 0, calls: 0 };
  for (let start = fromUnixMs - WINDOW_MS; start < toUnixMs; start += STEP_MS) {
    const within = ended.filter((call) => call.fromUnixMs >= start && call.fromUnixMs < start + WINDOW_MS);
    const failed = within.filter(({ error }) => error !== undefined).length;
    if ((failed - worst.failed || within.length - worst.calls) > 0) worst = { failed, calls: within.length };
  }
  return worst;
}

/** Whether status, alerts and cause were right. The independent client's record decides what was an outage. */
import type { Period } from '../../../../electron/contract/basics/period.ts';
import {
  contradictionsOf,
  type Evidence,
  type Glance,
  MAX_GREEN_MS,
  MAX_RED_MS,
  outcomeOf,
  writeGapOf,
} from './judge.ts';
import type { Page } from './pager.ts';
import type { Call } from './witness.ts';

/** An outage of this length must be red, and must page. */
export const OUTAGE_MS = 15_000;
const RIGHT_SHARE = 0.9;

/** What `status --exit-code` returns. */
const EXIT_CODES = { ok: 0, warn: 3, bad: 4, unknown: 5 } as const;
export type ExitCode = (typeof EXIT_CODES)[Glance['level']];

/** `expected` holds while the client is served. null: no console was open. */
export function isStatusRight(evidence: Evidence, trouble: Period, expected: readonly ExitCode[] = []): boolean | null {
  if (evidence.glances === null) return null;
  const { greenMs, redMs } = contradictionsOf({ ...evidence, incidents: [] });
  if (greenMs > MAX_GREEN_MS || redMs > MAX_RED_MS) return false;
  const acknowledged = evidence.calls.filter(({ method, error }) => method === 'put' && !error);
  const whileServed: readonly ExitCode[] = expected.filter((code) => code !== EXIT_CODES.bad);
  const isRight = ({ atUnixMs, level }: Glance) => {
    const isServedWithin = (ms: number) =>
      acknowledged.some(({ toUnixMs }) => toUnixMs <= atUnixMs && toUnixMs > atUnixMs - ms);
    if (!isServedWithin(OUTAGE_MS)) return level === 'bad';
    return !isServedWithin(MAX_RED_MS) || whileServed.length === 0 || whileServed.includes(EXIT_CODES[level]);
  };
  const settled = evidence.glances.filter(
    ({ atUnixMs }) => atUnixMs >= trouble.fromUnixMs + OUTAGE_MS && atUnixMs <= trouble.toUnixMs,
  );
  return settled.filter(isRight).length >= RIGHT_SHARE * settled.length;
}

/** An outage pages once and is resolved once. A served client pages nobody. A gap between the two may do either. */
export function isAlertRight(calls: readonly Call[], pages: readonly Page[], senders = 1): boolean {
  const gapMs = writeGapOf(calls);
  if (pages.length === 0) return gapMs <= OUTAGE_MS;
  // A receiver merges the alerts of isolated nodes by fingerprint. If no node ran, one message afterwards is enough.
  const firing = pages.slice(0, -1);
  return (
    gapMs > MAX_RED_MS &&
    pages.at(-1)?.status === 'resolved' &&
    firing.every(({ status, fingerprint }) => status === 'firing' && fingerprint === pages.at(-1)?.fingerprint) &&
    firing.length >= Math.min(1, senders) &&
    firing.length <= Math.max(1, senders)
  );
}

/** `wrong`: it blames a node that nothing was done to, or gives a reason that was not made instead of one that was. */
export function causeScoreOf(evidence: Evidence): 'right' | 'none' | 'wrong' {
  const outcome = outcomeOf(evidence);
  if (outcome === 'explained') return 'right';
  const isMade = (cause: string) => evidence.truths.some((truth) => truth.cause === cause);
  const hasOther = evidence.explanation.causes.some(({ cause, explains }) => explains && !isMade(cause));
  return outcome === 'wrongBlame' || hasOther ? 'wrong' : 'none';
}

/**
 * Decides which causes account for an effect, for incidents, alerts and post-mortems alike. A cause begins no later than
 * its effect, and covers most of it. An act that comes later is a remedy.
 */
import type { RecordedPeriod as Period } from '../../contract/calls/recording.ts';
import { causeCatalog, type CauseName } from './catalog.ts';

/** One occurrence of a cause. Occurrences count together, so repeated short pauses can account for a long slowdown. */
export interface CauseCandidate extends Period {
  readonly name: CauseName;
  /** It also happens regularly in a healthy cluster, so it may fall within an effect by chance. */
  readonly isRoutine?: boolean | undefined;
  /** Another candidate fits the effect better, so this one counts half. */
  readonly isWeak?: boolean | undefined;
  /** The incident already has this cause, so it wins a tie. */
  readonly isHeld?: boolean | undefined;
}

/** The times of a cause and its effect can differ by this much, because old samples are ten seconds long. */
export const CAUSE_DATING_MS = 12_000;
/** Acts are dated more exactly than other causes. */
export const ACT_DATING_MS = 4000;
/** An effect outlasts its cause by this much. */
export const RECOVERY_MS = 2000;
/** The share of an effect that counts as all of it, because probes date a cause less exactly than its symptoms. */
export const FULL_COVERAGE_RATIO = 0.8;
const MOST_RATIO = 0.5;
const MINOR_RATIO = 0.25;

export const beginsWithEffect = (cause: Period, effect: Period) =>
  Math.abs(effect.fromUnixMs - cause.fromUnixMs) < CAUSE_DATING_MS;

/** Whether a cause that is dated `delayMs` after an effect may still have begun with it. */
export const beginsInTime = (name: CauseName, delayMs: number) =>
  delayMs < (causeCatalog[name].isAct ? ACT_DATING_MS : CAUSE_DATING_MS);

/** The candidates that account for the effect, the main cause first. Empty: its cause is not known. */
export function rankCauses<One extends CauseCandidate>(effect: Period, candidates: readonly One[]): One[] {
  const byName = Map.groupBy(candidates, ({ name }) => name);
  const facts = new Map([...byName].map(([name, same]) => [name, fitOf(effect, name, same)]));
  const fit = ({ name }: One) => facts.get(name) as ReturnType<typeof fitOf>;
  const leavesOpen = (share: number, ratio: number) =>
    share < ratio && (1 - share) * (effect.toUnixMs - effect.fromUnixMs) >= CAUSE_DATING_MS;
  // A remedy ends its cause, so the time after it does not count against that cause.
  const fromStart = candidates.filter((one) => fit(one).isTimely || fit(one).isRemedy);
  if (leavesOpen(shareOf(effect, fromStart), MINOR_RATIO) || leavesOpen(shareOf(effect, candidates), MOST_RATIO))
    return [];
  const full = candidates.filter((one) => fit(one).share >= FULL_COVERAGE_RATIO && fit(one).began);
  const hasFullCause = full.some(({ name }) => name !== 'faultInjected');
  // Load makes routine events so frequent that with their recovery time they would cover any effect.
  const hasUnusualCause = full.some(({ isRoutine }) => !isRoutine);
  const isChance = (one: One) =>
    (one.isRoutine && (hasUnusualCause ? fit(one).bareShare : fit(one).share) < MOST_RATIO) ||
    (hasFullCause && leavesOpen(fit(one).share, MINOR_RATIO));
  const weight = (one: One) => {
    const isOld = one.fromUnixMs < effect.fromUnixMs && !fit(one).began;
    return Math.min(FULL_COVERAGE_RATIO, fit(one).share) / (isOld || one.isWeak ? 2 : 1);
  };
  const first = (holds: (one: One) => unknown, a: One, b: One) => Number(Boolean(holds(b))) - Number(Boolean(holds(a)));
  const ranked = candidates
    .filter((one) => !fit(one).isRemedy && !isChance(one))
    .sort(
      (a, b) =>
        first((one) => fit(one).isTimely, a, b) ||
        weight(b) - weight(a) ||
        first((one) => beginsWithEffect(one, effect), a, b) ||
        first((one) => one.isHeld, a, b),
    );
  return ranked[0] && fit(ranked[0]).isTimely ? ranked : [];
}

/** How the occurrences of one cause fit the effect. */
function fitOf(effect: Period, name: CauseName, same: readonly Period[]) {
  const { isAct = false } = causeCatalog[name];
  const isTimely = same.some((one) => beginsInTime(name, one.fromUnixMs - effect.fromUnixMs));
  return {
    isTimely,
    isRemedy: isAct && !isTimely,
    began: isTimely && same.some((one) => beginsWithEffect(one, effect)),
    share: shareOf(effect, same),
    bareShare: shareOf(effect, same, 0),
  };
}

function shareOf(effect: Period, causes: readonly Period[], recoveryMs = RECOVERY_MS): number {
  let [coveredUpTo, openMs] = [effect.fromUnixMs, 0];
  for (const { fromUnixMs, toUnixMs } of causes.toSorted((a, b) => a.fromUnixMs - b.fromUnixMs)) {
    openMs += Math.max(0, Math.min(fromUnixMs, effect.toUnixMs) - coveredUpTo);
    coveredUpTo = Math.max(coveredUpTo, toUnixMs + recoveryMs);
  }
  return 1 - (openMs + Math.max(0, effect.toUnixMs - coveredUpTo)) / Math.max(1, effect.toUnixMs - effect.fromUnixMs);
}

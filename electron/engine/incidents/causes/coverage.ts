/** A cause must account for the effect, so causes are ranked by how much of it they cover. */
import type { Period } from '../../../contract/basics/period.ts';
import { episodesOf, uncoveredPeriods, periodMs } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import type { NamedCause } from './cause.ts';
import { SAMPLE_SKEW_MS } from './facts.ts';
import { periodDurationText } from './words.ts';

/** An effect that outlasts its causes by this much has another cause. Old samples are ten seconds long. */
const LATE_MS = 12_000;
/**
 * The share of an effect that counts as full coverage. It is below 1 because probes date a cause less exactly than its
 * symptoms.
 */
export const MIN_CAUSE_COVERAGE_RATIO = 0.8;
/** Causes that cover less of a long effect do not account for it. */
const MINOR_RATIO = 0.25;
/** A routine event must cover this much of even a short effect. */
const ROUTINE_RATIO = 0.5;

export const beginsWithEffect = (cause: Period, effect: Period) =>
  Math.abs(effect.fromUnixMs - cause.fromUnixMs) < LATE_MS;

/** The parts of `effect` that no cause covers. Each cause is extended by `recoveryMs`, because recovery takes time. */
function uncovered(effect: Period, causes: readonly Period[], recoveryMs = SAMPLE_SKEW_MS): Period[] {
  return uncoveredPeriods(
    effect,
    causes.map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs, toUnixMs: toUnixMs + recoveryMs })),
  );
}

const shareOf = (effect: Period, causes: readonly Period[], recoveryMs = SAMPLE_SKEW_MS) =>
  1 - total(uncovered(effect, causes, recoveryMs), periodMs) / Math.max(1, periodMs(effect));

/**
 * `candidates`: every occurrence that could explain the effect. Occurrences of one cause count together, so repeated
 * short pauses can account for a long slowdown.
 */
export function effectCoverageOf(facts: Period, effect: Period | null, candidates: readonly NamedCause[]) {
  // Causes that lie wholly outside the period are not searched for.
  const [known = facts] = episodesOf([facts, ...candidates], Infinity);
  const seen = effect && {
    fromUnixMs: Math.max(effect.fromUnixMs, known.fromUnixMs),
    toUnixMs: Math.min(effect.toUnixMs, known.toUnixMs),
  };
  const byName = Map.groupBy(candidates, ({ name }) => name);
  const sharesWith = (recoveryMs: number) =>
    new Map([...byName].map(([name, same]) => [name, seen ? shareOf(seen, same, recoveryMs) : 1]));
  const shares = sharesWith(SAMPLE_SKEW_MS);
  const share = ({ name }: NamedCause) => shares.get(name) ?? 0;
  const isMinor = (ratio: number) => seen !== null && ratio < MINOR_RATIO && (1 - ratio) * periodMs(seen) >= LATE_MS;
  const began = ({ name }: NamedCause) =>
    effect !== null && (byName.get(name) ?? []).some((one) => beginsWithEffect(one, effect));
  const isUnexplained = seen !== null && isMinor(shareOf(seen, candidates));
  const hasFullCause = candidates.some((one) => share(one) >= MIN_CAUSE_COVERAGE_RATIO && !one.fault && began(one));
  // If a better cause exists, give routine events no recovery time. Load makes them so frequent that they would cover any
  // effect.
  const hasBetterCause = candidates.some(
    (one) => !one.cause.isRoutine && share(one) >= MIN_CAUSE_COVERAGE_RATIO && began(one),
  );
  const routineShares = hasBetterCause ? sharesWith(0) : shares;
  const isCoincidence = ({ cause, name }: NamedCause) =>
    cause.isRoutine && (routineShares.get(name) ?? 0) < ROUTINE_RATIO;
  return {
    accountsFor: (one: NamedCause) => !isUnexplained && !isCoincidence(one) && !(hasFullCause && isMinor(share(one))),
    /** Sorts the main cause first. A cause that long predates the effect counts half, as does a fault that had no consequence. */
    mainFirst<One extends NamedCause>(reasons: readonly One[], isIdle: (one: NamedCause) => boolean): One[] {
      const isOld = (one: NamedCause) => effect !== null && one.fromUnixMs < effect.fromUnixMs && !began(one);
      const weight = (one: NamedCause) =>
        Math.min(MIN_CAUSE_COVERAGE_RATIO, share(one)) / (isOld(one) || isIdle(one) ? 2 : 1);
      const onset = (one: NamedCause) => Number(effect !== null && beginsWithEffect(one, effect));
      return reasons.toSorted((a, b) => weight(b) - weight(a) || onset(b) - onset(a));
    },
    notKnown:
      effect === null || seen === null || candidates.length === 0
        ? []
        : describeUncovered({ ...seen, fromUnixMs: effect.fromUnixMs }, candidates),
  };
}

function describeUncovered(effect: Period, causes: readonly Period[]): string[] {
  return uncovered(effect, causes)
    .filter((gap) => periodMs(gap) >= LATE_MS)
    .sort((a, b) => periodMs(b) - periodMs(a))
    .slice(0, 2)
    .map((gap) => {
      const part =
        gap.fromUnixMs === effect.fromUnixMs
          ? 'the first'
          : gap.toUnixMs === effect.toUnixMs
            ? 'the last'
            : 'a period of';
      return `No cause is known for ${part} ${periodDurationText(gap)}.`;
    });
}

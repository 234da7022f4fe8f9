/** A cause must account for the effect, so causes are ranked by how much of it they cover. */
import type { Period } from '../../../contract/period.ts';
import { episodesOf, gapsIn, lengthOf } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import type { Named } from './cause.ts';
import { NEAR_MS } from './sentence.ts';
import { lasted } from './words.ts';

/** An effect that outlasts its causes by this much has another cause. Old samples are ten seconds long. */
const LATE_MS = 12_000;
/** A cause that only probes find is dated less exactly than its symptoms, so it need not cover all of their time. */
export const COVERED_RATIO = 0.8;
/** Causes that cover less of a long effect do not account for it. */
const MINOR_RATIO = 0.25;
/** A routine event must cover this much of even a short effect. */
const ROUTINE_RATIO = 0.5;

export const beginsWith = (cause: Period, effect: Period) => Math.abs(effect.fromUnixMs - cause.fromUnixMs) < LATE_MS;

/** The cluster needs a moment to recover after each cause. */
function uncovered(effect: Period, causes: readonly Period[], recoveryMs = NEAR_MS): Period[] {
  return gapsIn(
    effect,
    causes.map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs, toUnixMs: toUnixMs + recoveryMs })),
  );
}

const shareOf = (effect: Period, causes: readonly Period[], recoveryMs = NEAR_MS) =>
  1 - total(uncovered(effect, causes, recoveryMs), lengthOf) / Math.max(1, lengthOf(effect));

/**
 * `candidates`: every occurrence that could explain the effect. Occurrences of one cause count together, so repeated
 * short pauses can account for a long slowdown.
 */
export function coverageOf(facts: Period, effect: Period | null, candidates: readonly Named[]) {
  // Causes that lie wholly outside the period are not looked for.
  const [known = facts] = episodesOf([facts, ...candidates], Infinity);
  const seen = effect && {
    fromUnixMs: Math.max(effect.fromUnixMs, known.fromUnixMs),
    toUnixMs: Math.min(effect.toUnixMs, known.toUnixMs),
  };
  const byName = Map.groupBy(candidates, ({ name }) => name);
  const sharesWith = (recoveryMs: number) =>
    new Map([...byName].map(([name, same]) => [name, seen ? shareOf(seen, same, recoveryMs) : 1]));
  const shares = sharesWith(NEAR_MS);
  const share = ({ name }: Named) => shares.get(name) ?? 0;
  const isMinor = (ratio: number) => seen !== null && ratio < MINOR_RATIO && (1 - ratio) * lengthOf(seen) >= LATE_MS;
  const began = ({ name }: Named) => effect !== null && (byName.get(name) ?? []).some((one) => beginsWith(one, effect));
  const isUnexplained = seen !== null && isMinor(shareOf(seen, candidates));
  const hasFullCause = candidates.some((one) => share(one) >= COVERED_RATIO && !one.fault && began(one));
  // With the time to recover, short routine events would cover any effect of the load that makes them frequent.
  const hasBetterCause = candidates.some((one) => !one.cause.isRoutine && share(one) >= COVERED_RATIO && began(one));
  const routineShares = hasBetterCause ? sharesWith(0) : shares;
  const isCoincidence = ({ cause, name }: Named) => cause.isRoutine && (routineShares.get(name) ?? 0) < ROUTINE_RATIO;
  return {
    accountsFor: (one: Named) => !isUnexplained && !isCoincidence(one) && !(hasFullCause && isMinor(share(one))),
    /** A cause that had long been there without this effect counts half, as does a fault that did nothing. */
    mainFirst<One extends Named>(reasons: readonly One[], isIdle: (one: Named) => boolean): One[] {
      const isOld = (one: Named) => effect !== null && one.fromUnixMs < effect.fromUnixMs && !began(one);
      const weight = (one: Named) => Math.min(COVERED_RATIO, share(one)) / (isOld(one) || isIdle(one) ? 2 : 1);
      const onset = (one: Named) => Number(effect !== null && beginsWith(one, effect));
      return reasons.toSorted((a, b) => weight(b) - weight(a) || onset(b) - onset(a));
    },
    notKnown:
      effect === null || seen === null || candidates.length === 0
        ? []
        : sayUncovered({ ...seen, fromUnixMs: effect.fromUnixMs }, candidates),
  };
}

function sayUncovered(effect: Period, causes: readonly Period[]): string[] {
  return uncovered(effect, causes)
    .filter((gap) => lengthOf(gap) >= LATE_MS)
    .sort((a, b) => lengthOf(b) - lengthOf(a))
    .slice(0, 2)
    .map((gap) => {
      const part =
        gap.fromUnixMs === effect.fromUnixMs
          ? 'the first'
          : gap.toUnixMs === effect.toUnixMs
            ? 'the last'
            : 'a period of';
      return `No cause is known for ${part} ${lasted(gap)}.`;
    });
}

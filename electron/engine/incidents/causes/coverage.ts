/** Ranks the causes that the rules have found against an effect, and says which parts of the effect stay unexplained. */
import { isCoarseSample } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { CAUSE_DATING_MS, rankCauses, RECOVERY_MS } from '../../../../cluster-node/shared/judgement/causes/ranking.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { episodesOf, periodEndingAt, periodMs, toPeriod, uncoveredPeriods } from '../../../shared/periods.ts';
import { highest } from '../../../shared/statistics.ts';
import type { NamedCause } from './cause.ts';
import { type IndexedIncidentFacts, samplesIn } from './facts.ts';
import { hasOpenedIncident } from './opening.ts';
import { periodDurationText } from './words.ts';

/**
 * `candidates`: every occurrence that could explain the effect. Without an effect, those count that account for the
 * incident's `ownPeriod`, or else all except remedies.
 */
export function effectCoverageOf(
  facts: IndexedIncidentFacts,
  effect: Period | null,
  {
    candidates,
    isWeak,
    ownPeriod,
  }: { candidates: readonly NamedCause[]; isWeak: (one: NamedCause) => boolean; ownPeriod: Period | undefined },
) {
  // Causes that lie wholly outside the period are not searched for.
  const [known = facts] = episodesOf<Period>([facts, ...candidates], Infinity);
  const seen = effect && {
    fromUnixMs: Math.max(certainStartOf(facts, effect), known.fromUnixMs),
    toUnixMs: Math.min(effect.toUnixMs, known.toUnixMs),
  };
  const weighed = candidates.map((source) => ({
    ...toPeriod(source),
    name: source.name,
    isRoutine: source.cause.isRoutine,
    isWeak: isWeak(source),
    isHeld: hasOpenedIncident(facts, source.name, source),
    source,
  }));
  const rankWithoutEffect = () => {
    const all = weighed.filter(({ source }) => !source.isRemedy).sort((a, b) => Number(a.isWeak) - Number(b.isWeak));
    const fitting = ownPeriod ? rankCauses(ownPeriod, all) : [];
    return fitting.length > 0 ? fitting : all;
  };
  const ranked = seen ? rankCauses(seen, weighed) : rankWithoutEffect();
  return {
    /** 0: the main cause. -1: it does not account for the effect. Takes a copy of a candidate too. */
    placeOf: (one: NamedCause) =>
      ranked.findIndex(
        ({ source }) => source.nodes === one.nodes && source.name === one.name && source.fromUnixMs === one.fromUnixMs,
      ),
    notKnown:
      effect && seen && candidates.length > 0
        ? describeUncovered({ ...seen, fromUnixMs: effect.fromUnixMs }, candidates)
        : [],
  };
}

/** An effect may begin at any time within a coarse sample. */
function certainStartOf(facts: IndexedIncidentFacts, effect: Period): number {
  const first = samplesIn(facts, periodEndingAt(effect.fromUnixMs + 1, 0)).filter(isCoarseSample);
  return effect.fromUnixMs + Math.min(highest(first, periodMs) ?? 0, periodMs(effect) / 2);
}

function describeUncovered(effect: Period, causes: readonly Period[]): string[] {
  return uncoveredPeriods(
    effect,
    causes.map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs, toUnixMs: toUnixMs + RECOVERY_MS })),
  )
    .filter((gap) => periodMs(gap) >= CAUSE_DATING_MS)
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

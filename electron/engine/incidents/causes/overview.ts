/** Sums up all problems of a period, for the title and the duration of its report. */
import type { Period } from '../../../contract/basics/period.ts';
import { episodesOf, periodEndingAt, periodMs, periodsOverlap, widenPeriod } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import { isChronicCause } from './changes.ts';
import { type IndexedIncidentFacts, SAMPLE_SKEW_MS } from './facts.ts';
import { periodDurationText, nodeNamesOf } from './words.ts';

/** Events that are closer than this are one problem. */
const SAME_PROBLEM_MS = 5000;

/** `isFelt`: this is the time of an effect on clients, and not only that of a cause. */
export type ProblemPeriod = Period & { readonly isFelt: boolean };

/** Everything in the period that is not normal variation. */
export interface NotableProblems {
  readonly effects: readonly ClientEffect[];
  readonly findings: readonly NamedCause[];
  /** Problems that only stored post-mortems still show. */
  readonly stored?: readonly ProblemPeriod[];
}

export interface IncidentOverview {
  /** Includes the main problem. */
  readonly count: number;
  /** The time in which any of the problems affected clients. */
  readonly affectedMs: number;
  /** A clause about what continues besides the main problem. */
  readonly ongoing: string | null;
}

/** null: the main problem is the only one. */
export function incidentOverviewOf(
  facts: IndexedIncidentFacts,
  main: ProblemPeriod,
  notable: NotableProblems,
): IncidentOverview | null {
  // The last seconds of a problem may contain no failed request.
  const continues = (one: Period) => facts.goesOn(widenPeriod(one, SAMPLE_SKEW_MS));
  const isOther = (one: Period) => !continues(main) || Math.abs(one.fromUnixMs - main.fromUnixMs) > SAME_PROBLEM_MS;
  const effects = notable.effects.filter((one) => !one.isSlowness || periodMs(one) > SAME_PROBLEM_MS);
  const failures = notable.findings.filter(
    (one) =>
      periodsOverlap(one, facts.asked) &&
      (one.strength?.isDown ||
        (one.nodes.length > 0 && !one.cause.isRoutine && (one.affectsWrites ?? isChronicCause(one)))),
  );
  const ongoing = describeOngoing(
    failures.filter((one) => facts.goesOn(one) && isOther(one)),
    effects.filter((one) => continues(one) && isOther(one) && (one.cause || !continues(main))),
  );
  const count = episodesOf([main, ...effects, ...failures, ...(notable.stored ?? [])], SAME_PROBLEM_MS).length;
  const felt = [
    ...(main.isFelt ? [main] : []),
    ...effects.filter(({ mayBeStranger }) => !mayBeStranger),
    ...(notable.stored ?? []).filter(({ isFelt }) => isFelt),
  ];
  const affectedMs = total(episodesOf(felt, 0), periodMs);
  return count === 1 && ongoing === null ? null : { count, ongoing, affectedMs };
}

export const CLIENTS_AFFECTED_LABEL = 'Clients affected for';

export function totalDurationFigure({ affectedMs, ongoing }: IncidentOverview, isLowerBound = false) {
  const duration = `${isLowerBound ? 'at least ' : ''}${periodDurationText(periodEndingAt(0, affectedMs))}`;
  const note = ongoing ? `so far; ${ongoing}` : 'in total';
  return { label: CLIENTS_AFFECTED_LABEL, value: affectedMs === 0 ? 'none recorded' : duration, note };
}

function describeOngoing(failures: readonly NamedCause[], [effect]: readonly ClientEffect[]): string | null {
  const down = [...new Set(failures.flatMap(({ strength, nodes }) => (strength?.isDown ? nodes : [])))];
  if (down.length > 0)
    return down.length === 1 ? `${nodeNamesOf(down)} is still down` : `${down.length} nodes are still down`;
  const [failure] = failures;
  if (effect) return `ongoing: ${effect.text.charAt(0).toLowerCase()}${effect.text.slice(1)}`;
  return failure ? `ongoing: ${failure.briefs?.[0] ?? failure.cause.brief(nodeNamesOf(failure.nodes))}` : null;
}

/** Sums up all problems of a period, for the title and the duration of its report. */
import type { IncidentReport } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { episodesOf, periodEndingAt, periodMs, periodsOverlap, widenPeriod } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import type { NamedCause } from './cause.ts';
import { isChronicCause } from './changes.ts';
import type { ClientEffect } from './effect.ts';
import type { IndexedIncidentFacts } from './facts.ts';
import { SAMPLE_SKEW_MS } from './sentence.ts';
import { periodDurationText, nodeNamesOf } from './words.ts';

/** Events that are closer than this are one problem. */
const SAME_PROBLEM_MS = 5000;

/** Everything in the period that is not normal variation. */
export interface NotableProblems {
  readonly effects: readonly ClientEffect[];
  readonly findings: readonly NamedCause[];
  /** Problems that only stored post-mortems still show. */
  readonly stored?: readonly Period[];
}

export interface IncidentOverview {
  /** Includes the main problem. */
  readonly count: number;
  readonly totalMs: number;
  /** A clause about what continues besides the main problem. */
  readonly ongoing: string | null;
}

/** null: the main problem is the only one. */
export function incidentOverviewOf(
  facts: IndexedIncidentFacts,
  main: Period,
  notable: NotableProblems,
): IncidentOverview | null {
  // The last seconds of a problem may contain no failed request.
  const continues = (one: Period) => facts.goesOn(widenPeriod(one, SAMPLE_SKEW_MS));
  const isOther = (one: Period) => !continues(main) || Math.abs(one.fromUnixMs - main.fromUnixMs) > SAME_PROBLEM_MS;
  const effects = notable.effects.filter((one) => !one.isSlowness || periodMs(one) > SAME_PROBLEM_MS);
  const failures = notable.findings.filter(
    (one) =>
      periodsOverlap(one, facts.asked) &&
      (one.strength?.isDown || (one.nodes.length > 0 && !one.cause.isRoutine && isChronicCause(one))),
  );
  const ongoing = describeOngoing(
    failures.filter((one) => facts.goesOn(one) && isOther(one)),
    effects.filter((one) => continues(one) && isOther(one) && (one.isHarm || !continues(main))),
  );
  const all = [main, ...effects, ...failures, ...(notable.stored ?? [])];
  const count = episodesOf(all, SAME_PROBLEM_MS).length;
  return count === 1 && ongoing === null ? null : { count, ongoing, totalMs: total(episodesOf(all, 0), periodMs) };
}

export const totalDurationFigure = ({
  totalMs,
  ongoing,
  count,
}: IncidentOverview): IncidentReport['figures'][number] => ({
  label: 'Problems lasted',
  value: periodDurationText(periodEndingAt(0, totalMs)),
  note: ongoing ? `so far; ${ongoing}` : `in total, on ${count} occasions`,
});

function describeOngoing(failures: readonly NamedCause[], [effect]: readonly ClientEffect[]): string | null {
  const down = [...new Set(failures.flatMap(({ strength, nodes }) => (strength?.isDown ? nodes : [])))];
  if (down.length > 0)
    return down.length === 1 ? `${nodeNamesOf(down)} is still down` : `${down.length} nodes are still down`;
  const [failure] = failures;
  if (effect) return `ongoing: ${effect.text.charAt(0).toLowerCase()}${effect.text.slice(1)}`;
  return failure ? `ongoing: ${failure.cause.brief(nodeNamesOf(failure.nodes))}` : null;
}

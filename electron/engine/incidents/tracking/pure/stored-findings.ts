/** Completes the explanation of a period with stored post-mortems, which outlast the flight records. */
import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import type { CauseFinding, IncidentExplanation } from '../../../../contract/causes.ts';
import type { Incident } from '../../../../contract/incidents.ts';
import type { Period } from '../../../../contract/period.ts';
import {
  overlapMs,
  periodContains,
  periodEndingAt,
  periodMs,
  periodsOverlap,
  widenPeriod,
} from '../../../../shared/periods.ts';
import { describeIncidentDuration, findingsIn, reportIn } from '../../../../shared/post-mortem.ts';
import { total } from '../../../../shared/statistics.ts';
import { effectWeights } from '../../causes/cause.ts';
import { WEIGHED_MS } from '../../causes/effect.ts';
import { SAMPLE_SKEW_MS } from '../../causes/sentence.ts';
import { MAX_TIMELINE_LINES } from '../../causes/timeline.ts';

/** The coarsest samples date an event this inexactly. */
const COARSE_MS = 60_000;

interface StoredExplanation {
  readonly incident: Incident;
  readonly explanation: IncidentExplanation;
}

export const periodOfIncident = ({ beganAtUnixMs, endedAtUnixMs }: Incident): Period => ({
  fromUnixMs: beganAtUnixMs,
  toUnixMs: endedAtUnixMs ?? Infinity,
});

/**
 * `fresh` comes from the present records. Each of `stored` replaces what it says about that incident, and the worst
 * problem leads. `incidents`: all incidents of the period.
 */
export function withStoredFindings(
  fresh: IncidentExplanation,
  stored: readonly StoredExplanation[],
  incidents: readonly Incident[],
): IncidentExplanation {
  const severity = (explanation: IncidentExplanation, own: readonly Incident[]) => severityOf(explanation, own, fresh);
  const ranked = stored
    .filter(({ explanation }) => mainPeriodsOf(explanation).some((main) => periodsOverlap(main, fresh)))
    .filter(({ explanation }) => explanation.verdict === 'explained' || !isSameProblem(fresh, explanation))
    .sort((a, b) => severity(b.explanation, [b.incident]) - severity(a.explanation, [a.incident]));
  const [worst] = ranked;
  if (worst === undefined) return fresh;
  const known = ranked.map(({ explanation }) => explanation);
  const isSeparate = mainPeriodsOf(fresh).length > 0 && !known.some((one) => isSameProblem(fresh, one));
  const remaining = incidents.filter((one) => !ranked.some(({ incident }) => incident === one));
  const isWorse = isSeparate && severity(fresh, remaining) >= severity(worst.explanation, [worst.incident]);
  const lead = isWorse ? fresh : worst.explanation;
  const causes = mergeFindings(lead, [...known, fresh]);
  const others = [...(isSeparate ? [fresh] : []), ...known].filter((one) => one !== lead);
  const base = isWorse ? fresh : ledBy(worst, fresh);
  return {
    ...base,
    report: { ...reportIn(base), timeline: timelineWith(lead, others) },
    causes,
    ruledOut: fresh.ruledOut.filter(({ cause }) => !causes.some((one) => one.cause === cause)),
  };
}

/** The time of the effect, or else those of the causes. */
const mainPeriodsOf = (explanation: IncidentExplanation): Period[] =>
  explanation.effect ? [explanation.effect] : findingsIn(explanation).reasons;

function isSameProblem(fresh: IncidentExplanation, stored: IncidentExplanation): boolean {
  const [main] = mainPeriodsOf(fresh);
  return main !== undefined && mainPeriodsOf(stored).some((one) => covers(one, main));
}

const covers = (exact: Period, coarse: Period) =>
  periodsOverlap(exact, coarse) && periodContains(widenPeriod(exact, COARSE_MS), coarse);

function severityOf({ effect }: IncidentExplanation, incidents: readonly Incident[], asked: Period): number {
  if (effect === null) return 0;
  const outages = incidents.filter(isOutage).map(periodOfIncident);
  const stoppedMs = total(outages, (one) => (periodsOverlap(one, effect) ? overlapMs(one, asked) : 0));
  return effectWeights.stopped * stoppedMs + Math.min(WEIGHED_MS, periodMs(effect));
}

function ledBy({ incident, explanation }: StoredExplanation, fresh: IncidentExplanation): IncidentExplanation {
  const { verdict, sentence, effect } = explanation;
  const report = reportIn(explanation);
  const duration = {
    label: `Incident ${incident.incidentId} lasted`,
    value: describeIncidentDuration(incident, fresh.toUnixMs),
    note: 'figures are from its post-mortem',
  };
  return {
    ...fresh,
    verdict,
    sentence,
    effect,
    report: { ...report, figures: [duration, ...report.figures], clients: fresh.report?.clients },
    notKnown: [...new Set([...fresh.notKnown, ...explanation.notKnown])],
  };
}

/** The lead's findings, then those that the others add. `all` ends with the fresh explanation. */
function mergeFindings(lead: IncidentExplanation, all: readonly IncidentExplanation[]): CauseFinding[] {
  const merged: CauseFinding[] = [];
  for (const source of new Set([lead, ...all])) {
    const isFresh = source === all.at(-1);
    const added = source.causes.filter(
      (one) => (isFresh || !one.isOrdinary) && !merged.some((known) => accountsFor(known, one)),
    );
    for (const one of added)
      merged.push({
        ...one,
        ...(source !== lead && { explains: false, isConsequence: false }),
        // Only the present records tell whether a node is still down.
        remedies: one.remedies?.filter(({ kind }) => isFresh || kind !== 'startNode'),
      });
  }
  return merged;
}

const accountsFor = (known: CauseFinding, one: CauseFinding) =>
  !known.isOrdinary &&
  (one.cause === known.cause || one.cause === 'unheard') &&
  one.nodeIds.every((nodeId) => known.nodeIds.includes(nodeId)) &&
  covers(known, one);

/** Each other problem gets one line, while there is room. */
function timelineWith(lead: IncidentExplanation, others: readonly IncidentExplanation[]) {
  const lines = others.map((one) => {
    const [{ fromUnixMs: atUnixMs } = one] = mainPeriodsOf(one);
    return { kind: 'effect', atUnixMs, text: `${reportIn(one).title}.` } as const;
  });
  const replaced = others
    .flatMap(({ effect }) => (effect ? widenPeriod(effect, SAMPLE_SKEW_MS) : []))
    .filter((period) => !mainPeriodsOf(lead).some((main) => periodsOverlap(main, period)));
  const own = reportIn(lead).timeline.filter(
    ({ kind, atUnixMs }) =>
      kind !== 'effect' || !replaced.some((one) => periodContains(one, periodEndingAt(atUnixMs, 0))),
  );
  return [...own, ...lines].slice(0, MAX_TIMELINE_LINES).sort((a, b) => a.atUnixMs - b.atUnixMs);
}

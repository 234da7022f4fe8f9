/** Completes the explanation of a period with stored post-mortems, which outlast the flight records. */
import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { withLastErrors } from '../../../../../cluster-node/shared/contract/common/last-error.ts';
import type { CauseFinding, IncidentExplanation, IncidentReport } from '../../../../contract/incidents/causes.ts';
import { type Incident, effectEndOf } from '../../../../contract/incidents/incidents.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import {
  episodesOf,
  overlapMs,
  periodContains,
  periodEndingAt,
  periodMs,
  periodsOverlap,
  widenPeriod,
} from '../../../../shared/periods.ts';
import { describeIncidentDuration, incidentFindingsByRole, incidentReportIn } from '../../../../shared/post-mortem.ts';
import { total } from '../../../../shared/statistics.ts';
import type { PeriodAnalysis } from '../../causes/explain.ts';
import { type IncidentOverview, incidentOverviewOf, totalDurationFigure } from '../../causes/overview.ts';
import { fittingTitle } from '../../causes/report.ts';
import { SAMPLE_SKEW_MS } from '../../causes/facts.ts';
import { MAX_INCIDENT_TIMELINE_LINES } from '../../causes/timeline.ts';

/** The timing error of an event in the coarsest samples. */
const COARSE_MS = 60_000;
/** The leading problem leaves this many lines of the timeline to the others. */
const RESERVED_LINES = 4;

type Timeline = IncidentReport['timeline'];

interface StoredExplanation {
  readonly incident: Incident;
  readonly explanation: IncidentExplanation;
}

export const periodOfIncident = ({ beganAtUnixMs, endedAtUnixMs }: Incident): Period => ({
  fromUnixMs: beganAtUnixMs,
  toUnixMs: endedAtUnixMs ?? Infinity,
});

/**
 * `analysis` comes from the present records. Each of `stored` replaces what it says about that incident, and the worst
 * problem leads. `incidents`: all incidents of the period.
 */
export function withStoredFindings(
  analysis: PeriodAnalysis,
  stored: readonly StoredExplanation[],
  incidents: readonly Incident[],
): IncidentExplanation {
  const fresh = analysis.explanation;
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
  const base = isWorse ? fresh : ledBy(worst, fresh, overviewWith(known, analysis));
  const timeline = timelineWith(lead, others, isWorse ? [] : linesOutside(ranked, fresh));
  return {
    ...base,
    report: { ...incidentReportIn(base), timeline },
    causes,
    ...withLastErrors(...[lead, ...known, fresh].map(({ lastErrors }) => lastErrors)),
    ruledOut: fresh.ruledOut.filter(({ cause }) => !causes.some((one) => one.cause === cause)),
  };
}

/** The time of the effect, or else those of the causes. */
const mainPeriodsOf = (explanation: IncidentExplanation): Period[] =>
  explanation.effect ? [explanation.effect] : incidentFindingsByRole(explanation).reasons;

function isSameProblem(fresh: IncidentExplanation, stored: IncidentExplanation): boolean {
  const [main] = mainPeriodsOf(fresh);
  return main !== undefined && mainPeriodsOf(stored).some((one) => covers(one, main));
}

const covers = (exact: Period, coarse: Period) =>
  periodsOverlap(exact, coarse) && periodContains(widenPeriod(exact, COARSE_MS), coarse);

function severityOf({ effect }: IncidentExplanation, incidents: readonly Incident[], asked: Period): number {
  if (effect === null) return 0;
  const outages = incidents
    .filter(isOutage)
    .map((one) => periodOfIncident({ ...one, endedAtUnixMs: effectEndOf(one) }));
  const stoppedMs = total(outages, (one) => (periodsOverlap(one, effect) ? overlapMs(one, asked) : 0));
  // Any outage is worse than any other effect.
  return stoppedMs > 0 ? stoppedMs : 1 - 1 / (1 + periodMs(effect));
}

/** Sums up the period around the first of `known`. A problem that has ended counts with its stored times. */
function overviewWith(known: readonly IncidentExplanation[], { facts, notable }: PeriodAnalysis) {
  const stored = known
    .flatMap((one) => mainPeriodsOf(one).map((period) => ({ ...period, isFelt: one.effect !== null })))
    .filter((one) => periodsOverlap(one, facts));
  const [main] = stored;
  const isNew = (one: Period) => facts.goesOn(one) || !stored.some((exact) => covers(exact, one));
  const problems = { effects: notable.effects.filter(isNew), findings: notable.findings.filter(isNew), stored };
  return main ? incidentOverviewOf(facts, main, problems) : null;
}

function ledBy(
  { incident, explanation }: StoredExplanation,
  fresh: IncidentExplanation,
  overview: IncidentOverview | null,
): IncidentExplanation {
  const { verdict, sentence, effect } = explanation;
  const report = incidentReportIn(explanation);
  const duration = {
    label: `Incident ${incident.incidentId} lasted`,
    value: describeIncidentDuration(incident, fresh.toUnixMs),
    note: 'figures are from its post-mortem',
  };
  const titles = [report.title, verdict === 'explained' ? report.cause : report.effect];
  const title = (overview && fittingTitle(titles, overview)) ?? report.title;
  const [own = duration, ...rest] = report.figures;
  const figures = [overview ? totalDurationFigure(overview) : own, ...rest, ...(own === duration ? [] : [duration])];
  return {
    ...fresh,
    verdict,
    sentence,
    effect,
    report: { ...report, title, figures, clients: fresh.report?.clients, whatChanged: mergeChanges(report, fresh) },
    notKnown: [...new Set([...fresh.notKnown, ...explanation.notKnown])],
  };
}

/** The stored changes keep their marks. The hosts' logs add those of the rest of the period. */
function mergeChanges(
  { whatChanged: stored }: IncidentReport,
  fresh: IncidentExplanation,
): IncidentReport['whatChanged'] {
  const now = fresh.report?.whatChanged;
  if (stored === undefined || now === undefined) return stored ?? now;
  const added = now.changes
    .filter(
      (one) =>
        !stored.changes.some(
          ({ text, atUnixMs }) => text === one.text && Math.abs(atUnixMs - one.atUnixMs) <= SAMPLE_SKEW_MS,
        ),
    )
    .map((one) => ({ ...one, leadMs: undefined, isProminent: undefined }));
  return { changes: [...stored.changes, ...added], unread: now.unread };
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

/** Each other problem gets one line. The present records add what happened outside the stored incidents. */
function timelineWith(lead: IncidentExplanation, others: readonly IncidentExplanation[], added: Timeline): Timeline {
  const titles = others.map((one) => {
    const [{ fromUnixMs: atUnixMs } = one] = mainPeriodsOf(one);
    return { kind: 'effect', atUnixMs, text: `${incidentReportIn(one).title}.` } as const;
  });
  const replaced = others
    .flatMap(({ effect }) => (effect ? widenPeriod(effect, SAMPLE_SKEW_MS) : []))
    .filter((period) => !mainPeriodsOf(lead).some((main) => periodsOverlap(main, period)));
  const isKept = (line: Timeline[number]) => line.kind !== 'effect' || !isWithin(replaced, line);
  const own = incidentReportIn(lead).timeline.filter(isKept);
  const rest = [...titles, ...keyLinesFirst(added.filter(isKept))];
  const room = MAX_INCIDENT_TIMELINE_LINES - Math.min(rest.length, RESERVED_LINES);
  const kept = new Set(keyLinesFirst(own).slice(0, room));
  return [...own.filter((line) => kept.has(line)), ...rest]
    .slice(0, MAX_INCIDENT_TIMELINE_LINES)
    .sort((a, b) => a.atUnixMs - b.atUnixMs);
}

const keyLinesFirst = (lines: Timeline) =>
  lines.toSorted((a, b) => Number(a.kind === 'event') - Number(b.kind === 'event'));

const isWithin = (periods: readonly Period[], { atUnixMs }: Timeline[number]) =>
  periods.some((one) => periodContains(one, periodEndingAt(atUnixMs, 0)));

/** The lines of `fresh` about other times than those of the stored post-mortems. */
function linesOutside(stored: readonly StoredExplanation[], fresh: IncidentExplanation): Timeline {
  const told = stored.flatMap(({ incident, explanation }) => {
    const lines = incidentReportIn(explanation).timeline.map(({ atUnixMs }) => periodEndingAt(atUnixMs, 0));
    const coarse = isSameProblem(fresh, explanation) ? mainPeriodsOf(fresh) : [];
    const whole = episodesOf([periodOfIncident(incident), ...lines, ...coarse], Infinity);
    return whole.map((one) => widenPeriod(one, SAMPLE_SKEW_MS));
  });
  return incidentReportIn(fresh).timeline.filter((line) => !isWithin(told, line));
}

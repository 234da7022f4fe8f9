/** An explanation in the shape of a post-mortem: title, effect in figures, timeline, and the charts that prove it. */
import {
  callCountsIn,
  handshakeCountsIn,
  isCoarseSample,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { countFailedCalls, sumCounts } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { IncidentReport } from '../../../contract/causes.ts';
import { splitSeriesKey } from '../../../contract/metrics.ts';
import type { Period } from '../../../contract/period.ts';
import { episodesOf, periodContains, periodEndingAt, periodMs, widenPeriod } from '../../../shared/periods.ts';
import { capitalized } from '../../../shared/post-mortem.ts';
import { highest, total } from '../../../shared/statistics.ts';
import { type NamedCause, nodeSeriesKeys } from './cause.ts';
import { type SignalShift, signalChangesOf } from './changes.ts';
import { describeDeletedKeyCount, describeDeletion, massDeletionsIn } from './deletions.ts';
import { type ClientEffect, commitP99MsOf, mayHaveLastedLonger, typicalValueIn } from './effect.ts';
import { clientExperiencesIn, failedCallCount } from './experience.ts';
import { type IndexedIncidentFacts, samplesIn, type TimedSample } from './facts.ts';
import { type IncidentOverview, incidentOverviewOf, type NotableProblems, totalDurationFigure } from './overview.ts';
import { SAMPLE_SKEW_MS } from './sentence.ts';
import { failedConnectionCount } from './signals.ts';
import { type IncidentTimelineInput, incidentTimelineOf } from './timeline.ts';
import { isPartlyUnrecorded } from './unknowns.ts';
import { durationText, periodDurationText, nodeNamesOf } from './words.ts';

const TITLE_WORDS = 12;
const MAX_CHARTS = 3;
const EDGE_MS = 500;
const BASELINE_MS = 10_000;
/** These metrics have lanes on every page, and no chart. */
const LANES = new Set(['believedLeader', 'clientService']);

interface Findings extends Omit<IncidentTimelineInput, 'period'> {
  /** The records are inconclusive. */
  readonly isOpen: boolean;
  readonly notable: NotableProblems;
  readonly shifts: readonly SignalShift[];
  readonly incident?: Period | undefined;
}

export function incidentReportOf(facts: IndexedIncidentFacts, findings: Findings): IncidentReport {
  const { effect, reasons, isOpen } = findings;
  const same = reasons.filter(({ name }) => name === reasons[0]?.name);
  const [period = null] = effect
    ? [impactOf(effect)]
    : episodesOf([...same, ...findings.exits], Number.POSITIVE_INFINITY);
  const causes = briefsOf(same, isOpen);
  const isUnrecorded = facts.samples.length === 0;
  const deletions = massDeletionsIn(facts);
  const otherwise = isOpen ? 'What happened is not fully known' : 'Nothing unusual was recorded';
  const course = period === null ? [] : incidentTimelineOf(facts, { ...findings, period }, deletions.length);
  const deleted = deletions.map(
    (one) => ({ kind: 'cause', atUnixMs: one.atUnixMs, text: describeDeletion(one) }) as const,
  );
  // An incident already shows its duration, so report the effect's duration only if it differs.
  const hasOwnDuration =
    !findings.incident || (effect !== null && periodMs(impactOf(effect)) !== periodMs(findings.incident));
  const [largest] = deletions;
  const overview = period && !findings.incident ? incidentOverviewOf(facts, period, findings.notable) : null;
  const titles =
    largest && !effect
      ? [`${describeDeletedKeyCount(largest)} were deleted`]
      : titlesOf(effect, causes, isPartlyUnrecorded(facts, period ?? facts));
  const figures =
    period === null || isUnrecorded ? [] : figuresOf(facts, period, findings).slice(hasOwnDuration ? 0 : 1);
  return {
    title: fittingTitle(titles, overview) ?? otherwise,
    effect: effect?.text ?? (isOpen || isUnrecorded ? 'Not known' : 'None recorded'),
    cause: capitalized(causes[0] ?? (isOpen ? 'not known' : 'none found')),
    figures: overview ? withTotal(figures, overview) : figures,
    timeline: [...course, ...deleted].sort((a, b) => a.atUnixMs - b.atUnixMs),
    series: proofOf(facts, findings),
    changes: signalChangesOf(facts, findings.shifts),
    clients: clientExperiencesIn(facts, facts.asked),
  };
}

const impactOf = (effect: ClientEffect): Period => effect.impact ?? effect;

/** Short descriptions of the main cause, longest first. Empty: none is known. */
function briefsOf(same: readonly NamedCause[], isOpen: boolean): string[] {
  const [main] = same;
  if (main === undefined || isOpen) return [];
  const nodes = [...new Set(same.flatMap((one) => one.nodes))];
  const counted = nodes.length > 1 ? `${nodes.length} nodes` : nodeNamesOf(nodes) || 'the nodes';
  const places = nodes.length === 2 ? [nodeNamesOf(nodes), counted] : [counted];
  return [...(main.briefs ?? []), ...places.map(main.cause.brief)];
}

/** The most informative first. */
function titlesOf(effect: ClientEffect | null, causes: readonly string[], isPartial: boolean): string[] {
  return effect
    ? [
        ...(causes.length > 0 ? causes : ['cause not known']).map((cause) => `${effect.text}: ${cause}`),
        ...causes,
        effect.text,
      ]
    : causes.flatMap((cause) => (isPartial ? [cause] : [`${cause}; no write was slow or failed`, cause]));
}

/** The first of `titles` that leaves room to mention the other problems. */
export function fittingTitle(titles: readonly string[], overview: IncidentOverview | null): string | undefined {
  const endings = overview?.ongoing
    ? [overview.ongoing, 'another problem continues']
    : overview
      ? [`${overview.count - 1} other problem${overview.count > 2 ? 's' : ''}`]
      : [];
  const complete = titles.flatMap((one) => endings.map((ending) => `${one}; ${ending}`));
  const title = [...complete, ...titles].find((one) => one.split(' ').length <= TITLE_WORDS) ?? titles.at(-1);
  return title && capitalized(title);
}

/** Lists the total duration of all problems first, ahead of the main problem's duration. */
function withTotal([main, ...rest]: IncidentReport['figures'], overview: IncidentOverview): IncidentReport['figures'] {
  if (main === undefined) return [];
  return [
    totalDurationFigure(overview),
    ...rest.slice(0, 1),
    { ...main, label: 'Main effect lasted' },
    ...rest.slice(1),
  ];
}

const count = (value: number) => value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 });

function figuresOf(
  facts: IndexedIncidentFacts,
  period: Period,
  { effect, otherEffects, reasons, shifts, incident }: Findings,
): IncidentReport['figures'] {
  // A request fails or ends some time after it was sent.
  const wide = widenPeriod(period, SAMPLE_SKEW_MS);
  const samples = samplesIn(facts, wide);
  const before = writesPerSecond(facts, periodEndingAt(wide.fromUnixMs, BASELINE_MS));
  const meanwhile = writesPerSecond(facts, period);
  const slowestMs = highest(samples, commitP99MsOf);
  const usualMs =
    shifts.find(({ signal }) => signal.name === 'commitP99Ms')?.before ?? typicalValueIn(facts, commitP99MsOf);
  const isPartial = isPartlyUnrecorded(facts, period);
  const hasLostRequests = effect !== null && mayHaveLastedLonger(effect, reasons);
  const caveat = isPartial ? 'records are incomplete' : hasLostRequests ? 'lost requests are not recorded' : '';
  const lasting = (label: string, one: Period, note = '') => ({
    label,
    value: `${facts.isCut(one) ? 'over ' : caveat && 'at least '}${periodDurationText(one)}`,
    note: [facts.goesOn(one) ? 'so far' : note, caveat].filter(Boolean).join('; '),
  });
  const outage = effect?.again ? lasting('Longest outage', effect, effect.again) : null;
  const [whole = period] = episodesOf([period, facts.asked], Infinity);
  const counted = samplesIn(facts, whole);
  const isAffected = (one: TimedSample) =>
    failedCallCount(one) || one.failedWrites || sumCounts({ ...handshakeCountsIn(one), aborted: 0 });
  const subject = otherEffects.length > 0 ? 'Main effect' : 'Effect';
  const label = samples.some(isAffected) ? 'Clients affected for' : `${subject} lasted`;
  const figures = [
    outage && !effect?.impact
      ? outage
      : lasting(effect ? label : 'Duration', period, incident && describeExcess(period, incident)),
    ...failuresOf([...new Set([...samples, ...counted])], samplesWithin(facts, period), {
      failedInEffect: total(samples, failedCallCount),
      isPartial,
    }),
    {
      label: 'Writes per second',
      value:
        meanwhile === null ? 'none recorded' : `${isPartial && meanwhile > 0 ? 'at least ' : ''}${count(meanwhile)}`,
      note: before === null ? '' : `before: ${count(before)}`,
    },
    ...(slowestMs === null
      ? []
      : [
          {
            label: 'Worst commit latency, p99',
            value: durationText(slowestMs),
            note: `usually ${durationText(usualMs)}`,
          },
        ]),
    ...(outage && effect?.impact ? [outage] : []),
  ];
  const approximate = (figure: IncidentReport['figures'][number]) => ({
    ...figure,
    value: figure.value.replace(/^(?=\d)/, 'about '),
  });
  return samples.some(isCoarseSample) ? figures.map(approximate) : figures;
}

/** Requests can fail before an incident is detected and after it has ended, so an effect can exceed its duration. */
function describeExcess(effect: Period, incident: Period): string {
  const sides = Object.entries({
    before: Math.min(incident.fromUnixMs, effect.toUnixMs) - effect.fromUnixMs,
    after: effect.toUnixMs - Math.max(incident.toUnixMs, effect.fromUnixMs),
  }).flatMap(([side, ms]) => (ms > 0 ? `${periodDurationText(periodEndingAt(0, ms))} ${side}` : []));
  return sides.length > 0 ? `including ${sides.join(' and ')} the incident` : '';
}

/** Omits the samples at the period's edges, which include healthy time, unless the period is too short to have others. */
function samplesWithin({ nodes }: IndexedIncidentFacts, period: Period): TimedSample[] {
  const touching = samplesIn({ nodes }, period);
  const inside = touching.filter((sample) => periodContains(widenPeriod(period, -EDGE_MS), sample));
  const isShort = periodMs(period) <= 2 * ((highest(touching, periodMs) ?? 0) + EDGE_MS);
  return inside.length === 0 && isShort ? touching : inside;
}

/** null: nothing was recorded. */
function writesPerSecond(facts: IndexedIncidentFacts, period: Period): number | null {
  const samples = samplesWithin(facts, period);
  const counted = new Set(samples);
  const spanMs = highest(facts.nodes, (node) =>
    total(
      node.samples.filter((one) => counted.has(one)),
      periodMs,
    ),
  );
  return spanMs ? (total(samples, ({ writes }) => writes) * 1000) / spanMs : null;
}

function failuresOf(
  samples: readonly TimedSample[],
  within: readonly TimedSample[],
  { failedInEffect, isPartial }: { failedInEffect: number; isPartial: boolean },
): IncidentReport['figures'] {
  if (within.length === 0)
    return [{ label: 'Failed requests', value: 'unknown', note: 'no node recorded this period' }];
  const calls = samples.flatMap((sample) => callCountsIn(sample) ?? []);
  const recorded = (value: number) => `${isPartial && value > 0 ? 'at least ' : ''}${count(value)}`;
  const connections = total(samples, failedConnectionCount);
  const aborted = total(samples, (sample) => handshakeCountsIn(sample)?.aborted ?? 0);
  const byClients = aborted > 0 ? `clients aborted ${aborted === connections ? 'all' : count(aborted)} of them` : '';
  const failed = total(samples, failedCallCount);
  const share = failedInEffect === 0 ? 'all of' : `${count(failed - failedInEffect)} of`;
  const elsewhere = failed > 2 * failedInEffect ? `; ${share} these ${count(failed)} failed at other times` : '';
  const answered = total(samples, ({ okCalls }) => okCalls);
  const comparisons = total(samples, ({ failedComparisons }) => failedComparisons);
  // Nodes of earlier releases count only writes.
  if (calls.length < samples.length)
    return [{ label: 'Failed writes', value: recorded(total(samples, (one) => one.failedWrites)), note: '' }];
  return [
    {
      label: 'Failed requests',
      value: recorded(failed),
      note: `of ${samples.some(isCoarseSample) ? 'about ' : ''}${count(failed + answered)} that reached a node${elsewhere}`,
    },
    ...(comparisons > 0 ? [{ label: 'Failed comparisons', value: recorded(comparisons), note: '' }] : []),
    ...(connections > 0 ? [{ label: 'Failed connections', value: recorded(connections), note: byClients }] : []),
  ];
}

/** The series of one chart of the cause, then those of the effect. */
function proofOf({ nodes }: IndexedIncidentFacts, { effect, reasons, consequences }: Findings): string[] {
  const keysOf = (links: readonly ClientEffect['link'][]) =>
    links.flatMap((link) => (link.kind === 'chart' ? [link.keys] : []));
  const metricOf = ([key = '']: readonly string[]) => splitSeriesKey(key).metric;
  const causes = [...consequences, ...reasons.filter(({ fault }) => fault === undefined)].filter(
    ({ name }) => name !== 'catchUp',
  );
  const ofCause = keysOf(causes.flatMap(({ evidence }) => evidence.map(({ link }) => link)));
  const hasFailures =
    effect !== null && samplesIn({ nodes }, effect).some((one) => countFailedCalls(callCountsIn(one) ?? {}));
  const usual = (['writesPerSecond', hasFailures ? 'failedCallsPerSecond' : 'commitP99Ms', 'decidedUpTo'] as const).map(
    (metric) => nodeSeriesKeys(nodes, metric),
  );
  const charts = [...ofCause.slice(0, 1), ...keysOf(effect ? [effect.link] : []), ...usual].filter(
    (keys) => !LANES.has(metricOf(keys)),
  );
  return [...new Map(charts.map((keys) => [metricOf(keys), keys])).values()].slice(0, MAX_CHARTS).flat();
}

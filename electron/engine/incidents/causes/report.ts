/** An explanation in the shape of a post-mortem: title, effect in figures, timeline, and the charts that prove it. */
import { callsIn, handshakesIn, isCoarse } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { failuresIn, totalOf } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { Report } from '../../../contract/causes.ts';
import { splitSeriesKey } from '../../../contract/metrics.ts';
import type { Period } from '../../../contract/period.ts';
import { contains, endingAt, episodesOf, lengthOf, widened } from '../../../shared/periods.ts';
import { capitalized } from '../../../shared/post-mortem.ts';
import { highest, total } from '../../../shared/statistics.ts';
import { type Named, nodeSeries } from './cause.ts';
import { changesOf, type Shift } from './changes.ts';
import { deletedKeys, deletionInWords, deletionsIn } from './deletions.ts';
import { commitMs, type Effect, mayHaveLastedLonger, usualIn } from './effect.ts';
import { experiencesIn, failedCalls } from './experience.ts';
import { type IndexedFacts, type Sample, samplesIn } from './facts.ts';
import { type Overview, overviewOf } from './overview.ts';
import { NEAR_MS } from './sentence.ts';
import { type Course, timelineOf } from './timeline.ts';
import { isPartlyUnrecorded } from './unknowns.ts';
import { duration, lasted, namesOf } from './words.ts';

const TITLE_WORDS = 12;
const MOST_CHARTS = 3;
const EDGE_MS = 500;
const BASELINE_MS = 10_000;
/** These metrics have lanes on every page, and no chart. */
const LANES = new Set(['believedLeader', 'clientService']);

interface Findings extends Omit<Course, 'period'> {
  /** The records do not tell. */
  readonly isOpen: boolean;
  /** Everything in the period that is not normal variation. */
  readonly notable: Parameters<typeof overviewOf>[2];
  readonly shifts: readonly Shift[];
  readonly incident?: Period | undefined;
}

export function reportOf(facts: IndexedFacts, findings: Findings): Report {
  const { effect, reasons, isOpen } = findings;
  const same = reasons.filter(({ name }) => name === reasons[0]?.name);
  const [period = null] = effect
    ? [impactOf(effect)]
    : episodesOf([...same, ...findings.exits], Number.POSITIVE_INFINITY);
  const causes = briefsOf(same, isOpen);
  const isUnrecorded = facts.samples.length === 0;
  const deletions = deletionsIn(facts);
  const otherwise = isOpen ? 'What happened is not fully known' : 'Nothing unusual was recorded';
  const course = period === null ? [] : timelineOf(facts, { ...findings, period }, deletions.length);
  const deleted = deletions.map(
    (one) => ({ kind: 'cause', atUnixMs: one.atUnixMs, text: deletionInWords(one) }) as const,
  );
  // An incident is shown with its duration, so only an effect of another length needs that figure.
  const hasOwnDuration =
    !findings.incident || (effect !== null && lengthOf(impactOf(effect)) !== lengthOf(findings.incident));
  const [largest] = deletions;
  const overview = period && !findings.incident ? overviewOf(facts, period, findings.notable) : null;
  const titles =
    largest && !effect
      ? [`${deletedKeys(largest)} were deleted`]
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
    changes: changesOf(facts, findings.shifts),
    clients: experiencesIn(facts, facts.asked),
  };
}

const impactOf = (effect: Effect): Period => effect.impact ?? effect;

/** The main cause in a few words, and in fewer. Empty: none is known. */
function briefsOf(same: readonly Named[], isOpen: boolean): string[] {
  const [main] = same;
  if (main === undefined || isOpen) return [];
  const nodes = [...new Set(same.flatMap((one) => one.nodes))];
  const counted = nodes.length > 1 ? `${nodes.length} nodes` : namesOf(nodes) || 'the nodes';
  const places = nodes.length === 2 ? [namesOf(nodes), counted] : [counted];
  return [...(main.briefs ?? []), ...places.map(main.cause.brief)];
}

/** The most informative first. */
function titlesOf(effect: Effect | null, causes: readonly string[], isPartial: boolean): string[] {
  return effect
    ? [
        ...(causes.length > 0 ? causes : ['cause not known']).map((cause) => `${effect.text}: ${cause}`),
        ...causes,
        effect.text,
      ]
    : causes.flatMap((cause) => (isPartial ? [cause] : [`${cause}; no write was slow or failed`, cause]));
}

function fittingTitle(titles: readonly string[], overview: Overview | null): string | undefined {
  const endings = overview?.ongoing
    ? [overview.ongoing, 'another problem continues']
    : overview
      ? [`${overview.count - 1} other problem${overview.count > 2 ? 's' : ''}`]
      : [];
  const complete = titles.flatMap((one) => endings.map((ending) => `${one}; ${ending}`));
  const title = [...complete, ...titles].find((one) => one.split(' ').length <= TITLE_WORDS) ?? titles.at(-1);
  return title && capitalized(title);
}

/** The duration of all problems takes the first place from that of the main one. */
function withTotal([main, ...rest]: Report['figures'], overview: Overview): Report['figures'] {
  if (main === undefined) return [];
  const note = overview.ongoing ? `so far; ${overview.ongoing}` : `in total, on ${overview.count} occasions`;
  return [
    { label: 'Problems lasted', value: lasted(endingAt(0, overview.totalMs)), note },
    ...rest.slice(0, 1),
    { ...main, label: 'Main effect lasted' },
    ...rest.slice(1),
  ];
}

const count = (value: number) => value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 });

function figuresOf(
  facts: IndexedFacts,
  period: Period,
  { effect, otherEffects, reasons, shifts }: Findings,
): Report['figures'] {
  // A request fails or ends some time after it was sent.
  const wide = widened(period, NEAR_MS);
  const samples = samplesIn(facts, wide);
  const before = writesPerSecond(facts, endingAt(wide.fromUnixMs, BASELINE_MS));
  const meanwhile = writesPerSecond(facts, period);
  const slowestMs = highest(samples, commitMs);
  const usualMs = shifts.find(({ signal }) => signal.name === 'commitP99Ms')?.before ?? usualIn(facts, commitMs);
  const isPartial = isPartlyUnrecorded(facts, period);
  const hasLostRequests = effect !== null && mayHaveLastedLonger(effect, reasons);
  const caveat = isPartial ? 'records are incomplete' : hasLostRequests ? 'lost requests are not recorded' : '';
  const lasting = (label: string, one: Period, note = '') => ({
    label,
    value: `${facts.isCut(one) ? 'over ' : caveat && 'at least '}${lasted(one)}`,
    note: [facts.goesOn(one) ? 'so far' : note, caveat].filter(Boolean).join('; '),
  });
  const outage = effect?.again ? lasting('Longest outage', effect, effect.again) : null;
  const [whole = period] = episodesOf([period, facts.asked], Infinity);
  const counted = samplesIn(facts, whole);
  const isAffected = (one: Sample) =>
    failedCalls(one) || one.failedWrites || totalOf({ ...handshakesIn(one), aborted: 0 });
  const subject = otherEffects.length > 0 ? 'Main effect' : 'Effect';
  const label = samples.some(isAffected) ? 'Clients affected for' : `${subject} lasted`;
  const figures = [
    outage && !effect?.impact ? outage : lasting(effect ? label : 'Duration', period),
    ...failuresOf([...new Set([...samples, ...counted])], samplesWithin(facts, period), total(samples, failedCalls)),
    {
      label: 'Writes per second',
      value:
        meanwhile === null ? 'none recorded' : `${isPartial && meanwhile > 0 ? 'at least ' : ''}${count(meanwhile)}`,
      note: before === null ? '' : `before: ${count(before)}`,
    },
    ...(slowestMs === null
      ? []
      : [{ label: 'Worst commit latency, p99', value: duration(slowestMs), note: `usually ${duration(usualMs)}` }]),
    ...(outage && effect?.impact ? [outage] : []),
  ];
  const approximate = (figure: Report['figures'][number]) => ({
    ...figure,
    value: figure.value.replace(/^(?=\d)/, 'about '),
  });
  return samples.some(isCoarse) ? figures.map(approximate) : figures;
}

/** Samples at the edges also hold what went well before and after. They count only in a period too short for others. */
function samplesWithin({ nodes }: IndexedFacts, period: Period): Sample[] {
  const touching = samplesIn({ nodes }, period);
  const inside = touching.filter((sample) => contains(widened(period, -EDGE_MS), sample));
  const isShort = lengthOf(period) <= 2 * ((highest(touching, lengthOf) ?? 0) + EDGE_MS);
  return inside.length === 0 && isShort ? touching : inside;
}

/** null: nothing was recorded. */
function writesPerSecond(facts: IndexedFacts, period: Period): number | null {
  const samples = samplesWithin(facts, period);
  const counted = new Set(samples);
  const spanMs = highest(facts.nodes, (node) =>
    total(
      node.samples.filter((one) => counted.has(one)),
      lengthOf,
    ),
  );
  return spanMs ? (total(samples, ({ writes }) => writes) * 1000) / spanMs : null;
}

function failuresOf(samples: readonly Sample[], within: readonly Sample[], failedInEffect: number): Report['figures'] {
  if (within.length === 0)
    return [{ label: 'Failed requests', value: 'unknown', note: 'no node recorded this period' }];
  const calls = samples.flatMap((sample) => callsIn(sample) ?? []);
  const refused = total(samples, (sample) => totalOf(handshakesIn(sample) ?? {}));
  const failed = total(samples, failedCalls);
  const elsewhere = failed > 2 * failedInEffect ? `; ${count(failed - failedInEffect)} failed at other times` : '';
  const answered = total(samples, ({ okCalls }) => okCalls);
  const comparisons = total(samples, ({ failedComparisons }) => failedComparisons);
  // Nodes of earlier releases count only writes.
  if (calls.length < samples.length)
    return [{ label: 'Failed writes', value: count(total(samples, (one) => one.failedWrites)), note: '' }];
  return [
    {
      label: 'Failed requests',
      value: count(failed),
      note: `of ${samples.some(isCoarse) ? 'about ' : ''}${count(failed + answered)} that reached a node${elsewhere}`,
    },
    ...(comparisons > 0 ? [{ label: 'Failed comparisons', value: count(comparisons), note: '' }] : []),
    ...(refused > 0 ? [{ label: 'Refused connections', value: count(refused), note: '' }] : []),
  ];
}

/** The series of one chart of the cause, then those of the effect. */
function proofOf({ nodes }: IndexedFacts, { effect, reasons, consequences }: Findings): string[] {
  const keysOf = (links: readonly Effect['link'][]) =>
    links.flatMap((link) => (link.kind === 'chart' ? [link.keys] : []));
  const metricOf = ([key = '']: readonly string[]) => splitSeriesKey(key).metric;
  const causes = [...consequences, ...reasons.filter(({ fault }) => fault === undefined)].filter(
    ({ name }) => name !== 'catchUp',
  );
  const ofCause = keysOf(causes.flatMap(({ evidence }) => evidence.map(({ link }) => link)));
  const hasFailures = effect !== null && samplesIn({ nodes }, effect).some((one) => failuresIn(callsIn(one) ?? {}));
  const usual = (['writesPerSecond', hasFailures ? 'failedCallsPerSecond' : 'commitP99Ms', 'decidedUpTo'] as const).map(
    (metric) => nodeSeries(nodes, metric),
  );
  const charts = [...ofCause.slice(0, 1), ...keysOf(effect ? [effect.link] : []), ...usual].filter(
    (keys) => !LANES.has(metricOf(keys)),
  );
  return [...new Map(charts.map((keys) => [metricOf(keys), keys])).values()].slice(0, MOST_CHARTS).flat();
}

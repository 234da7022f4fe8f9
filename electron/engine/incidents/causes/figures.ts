/** What a problem cost, in figures. The clients' time comes first, and a figure that lacks records is a lower bound. */
import {
  callCountsIn,
  handshakeCountsIn,
  isCoarseSample,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { CLIENT_RETRY_GAP_MS } from '../../../../cluster-node/shared/judgement/detectors/lasting-failures.ts';
import type { IncidentReport } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  episodesOf,
  itemsDuring,
  periodContains,
  periodEndingAt,
  periodMs,
  periodsOverlap,
  widenPeriod,
  clipPeriods,
} from '../../../shared/periods.ts';
import { highest, total } from '../../../shared/statistics.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import type { SignalShift } from './changes.ts';
import { commitP99MsOf, mayHaveLastedLonger, periodsWithoutRedundancy, typicalValueIn } from './effect.ts';
import { failedCallCount, totalRateIn } from './experience.ts';
import { type IndexedIncidentFacts, SAMPLE_SKEW_MS, samplesIn, type TimedSample } from './facts.ts';
import { CLIENTS_AFFECTED_LABEL, type IncidentOverview, totalDurationFigure } from './overview.ts';
import { failedConnectionCount } from './signals.ts';
import { membersDuring } from './tenure.ts';
import { isPartlyUnrecorded } from './unknowns.ts';
import { durationText, nodeNamesOf, periodDurationText } from './words.ts';

const EDGE_MS = 500;
/** Longer than the end of its record that a node loses in a power cut. */
const BASELINE_MS = 20_000;

type Figure = IncidentReport['figures'][number];

interface Problem {
  /** The time of the effect, or else of the main cause. */
  readonly period: Period;
  readonly effect: ClientEffect | null;
  readonly reasons: readonly NamedCause[];
  readonly shifts: readonly SignalShift[];
  readonly incident?: Period | undefined;
  readonly overview: IncidentOverview | null;
}

const count = (value: number) => value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 });
const atLeast = (value: number) => (value > 0 ? `at least ${count(value)}` : 'none recorded');

export function incidentFiguresOf(
  facts: IndexedIncidentFacts,
  problem: Problem,
): Pick<IncidentReport, 'figures' | 'impact'> {
  const { period, effect, reasons, shifts, incident, overview } = problem;
  // A request fails or ends some time after it was sent.
  const wide = widenPeriod(period, SAMPLE_SKEW_MS);
  const samples = samplesIn(facts, wide);
  const [whole = period] = episodesOf([period, facts.asked], Infinity);
  const counted = [...new Set([...samples, ...samplesIn(facts, whole)])];
  const isPartial = isPartlyUnrecorded(facts, period);
  const hasLostRequests = effect !== null && mayHaveLastedLonger(effect, reasons);
  const caveat = isPartial ? 'records are incomplete' : hasLostRequests ? 'lost requests are not recorded' : '';
  const lasting = (label: string, one: Period, note = '', ms = periodMs(one)) => ({
    label,
    value: `${facts.isCut(one) ? 'over ' : caveat && 'at least '}${periodDurationText(periodEndingAt(0, ms))}`,
    note: [facts.goesOn(one) ? 'so far' : note, caveat].filter(Boolean).join('; '),
  });
  const isUncertain = effect?.mayBeStranger === true;
  // A cause's harm follows from the nodes' state, also if nobody calls them.
  const isFelt = effect !== null && (effect.cause === undefined || isPartial || hadCallers(facts, whole));
  const ownMs = isFelt && !isUncertain ? Math.max(periodMs(period), effect.totalMs ?? 0) : 0;
  const own = isUncertain
    ? { label: CLIENTS_AFFECTED_LABEL, value: 'unknown', note: 'the failed connections may be a port scan' }
    : isFelt
      ? lasting(CLIENTS_AFFECTED_LABEL, period, incident && describeExcess(period, incident), ownMs)
      : { label: CLIENTS_AFFECTED_LABEL, value: 'none recorded', note: caveat };
  // What goes on after a closed incident belongs to another.
  const exposed = clipPeriods(periodsWithoutRedundancy(facts), {
    fromUnixMs: -Infinity,
    toUnixMs: incident ? facts.toUnixMs : Infinity,
  }).filter((one) => periodsOverlap(one, whole));
  const withoutRedundancyMs = total(exposed, periodMs);
  const down = membersDuring(facts, period).filter(
    (node) => node.problem !== null || itemsDuring(node.absences, period).length > 0,
  );
  const slowestMs = highest(samples, commitP99MsOf);
  const usualMs =
    shifts.find(({ signal }) => signal.name === 'commitP99Ms')?.before ?? typicalValueIn(facts, commitP99MsOf);
  const figures = [
    overview && (overview.affectedMs > 0 || !effect)
      ? totalDurationFigure(overview, caveat !== '' || isUncertain)
      : own,
    ...failuresOf(counted, samplesWithin(facts, period), {
      withConnections: withFailedConnections(facts, counted),
      failedInEffect: total(samples, failedCallCount),
      unseen: isPartial || down.length > 0 ? nodeNamesOf(down) : null,
    }),
    exposed.length > 0 && {
      label: 'Without redundancy',
      value: `${exposed.some(facts.isCut) ? 'over ' : ''}${periodDurationText(periodEndingAt(0, withoutRedundancyMs))}`,
      note: exposed.some(facts.goesOn) ? 'so far' : '',
    },
    writeRateOf(facts, period, isPartial),
    slowestMs !== null && {
      label: 'Worst commit latency, p99',
      value: durationText(slowestMs),
      note: `usually ${durationText(usualMs)}`,
    },
    effect?.again
      ? lasting('Longest outage', effect, effect.again)
      : effect && overview && lasting('Main effect lasted', period),
    !effect && !incident && exposed.length === 0 && lasting('Duration', period),
  ].flatMap((figure) => figure || []);
  const approximate = (figure: Figure) => ({ ...figure, value: figure.value.replace(/^(?=\d)/, 'about ') });
  return {
    figures: samples.some(isCoarseSample) ? figures.map(approximate) : figures,
    impact: {
      clientsAffectedMs: Math.round(overview?.affectedMs ?? ownMs),
      withoutRedundancyMs: Math.round(withoutRedundancyMs),
      isLowerBound: caveat !== '' || isUncertain || facts.isCut(period),
    },
  };
}

function hadCallers(facts: IndexedIncidentFacts, { fromUnixMs, toUnixMs }: Period): boolean {
  return samplesIn(facts, { fromUnixMs: fromUnixMs - BASELINE_MS, toUnixMs }).some(
    (one) => one.okCalls !== 0 || failedCallCount(one) || failedConnectionCount(one),
  );
}

/** A series of failed connections counts as a whole, even if it outlasts the problem. */
function withFailedConnections(facts: IndexedIncidentFacts, counted: readonly TimedSample[]): TimedSample[] {
  const own = new Set(counted.filter(failedConnectionCount));
  const series = episodesOf(facts.samples.filter(failedConnectionCount), CLIENT_RETRY_GAP_MS);
  return [...own.union(new Set(series.flatMap(({ parts }) => (parts.some((one) => own.has(one)) ? parts : []))))];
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

/** Before the problem, each node counts with the seconds that it recorded, so that a gap does not lower the rate. */
function writeRateOf(facts: IndexedIncidentFacts, period: Period, isPartial: boolean): Figure {
  const samples = new Set(samplesWithin(facts, period));
  const spanMs = highest(facts.nodes, (node) =>
    total(itemsDuring(node.samples, period), (one) => (samples.has(one) ? one.spanMs : 0)),
  );
  const rate = spanMs ? (total([...samples], ({ writes }) => writes) * 1000) / spanMs : 0;
  const baseline = periodEndingAt(period.fromUnixMs - SAMPLE_SKEW_MS, BASELINE_MS);
  const before = totalRateIn(facts, baseline, ({ writes }) => writes);
  const lacksNode = membersDuring(facts, baseline).some(
    (node) => itemsDuring(node.samples, baseline).length + itemsDuring(node.absences, baseline).length === 0,
  );
  return {
    label: 'Writes per second',
    value: isPartial || !spanMs ? atLeast(rate) : count(rate),
    note: samplesIn(facts, baseline).length === 0 ? '' : `before: ${lacksNode ? atLeast(before) : count(before)}`,
  };
}

function failuresOf(
  samples: readonly TimedSample[],
  within: readonly TimedSample[],
  {
    failedInEffect,
    unseen,
    withConnections,
  }: { failedInEffect: number; unseen: string | null; withConnections: readonly TimedSample[] },
): Figure[] {
  if (within.length === 0)
    return [{ label: 'Failed requests', value: 'unknown', note: 'no node recorded this period' }];
  const calls = samples.flatMap((sample) => callCountsIn(sample) ?? []);
  const recorded = (value: number) => (unseen === null ? count(value) : atLeast(value));
  const connections = total(withConnections, failedConnectionCount);
  const aborted = total(withConnections, (sample) => handshakeCountsIn(sample)?.aborted ?? 0);
  const byClients = aborted > 0 ? `clients aborted ${aborted === connections ? 'all' : count(aborted)} of them` : '';
  const failed = total(samples, failedCallCount);
  const share = failedInEffect === 0 ? 'none' : `only ${count(failedInEffect)}`;
  const elsewhere = failed > 2 * failedInEffect ? `; ${share} failed during the main effect` : '';
  const answered = total(samples, ({ okCalls }) => okCalls);
  const comparisons = total(samples, ({ failedComparisons }) => failedComparisons);
  if (calls.length < samples.length)
    return [{ label: 'Failed writes', value: recorded(total(samples, (one) => one.failedWrites)), note: '' }];
  return [
    {
      label: 'Failed requests',
      value: recorded(failed),
      note: `of ${samples.some(isCoarseSample) ? 'about ' : ''}${count(failed + answered)} that reached a node${elsewhere}${unseen ? `; those sent to ${unseen} are not counted` : ''}`,
    },
    ...(comparisons > 0 ? [{ label: 'Failed comparisons', value: recorded(comparisons), note: '' }] : []),
    ...(connections > 0 ? [{ label: 'Failed connections', value: recorded(connections), note: byClients }] : []),
  ];
}

/** The facts, indexed for the rules. */
import type { RecordedSample } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { ClientTraffic } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { Alarm, AlarmKind } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { DISK_HANGS_AFTER_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { type CauseName, isCauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import {
  CLIENT_RETRY_GAP_MS,
  MIN_REPEATED_FAILURES,
} from '../../../../cluster-node/shared/judgement/detectors/lasting-failures.ts';
import type { IncidentFacts, NodeRecording } from '../../../contract/incidents/causes.ts';
import { INCIDENT_MARGIN_MS } from '../../../contract/incidents/incidents.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  episodesOf,
  itemsDuring,
  periodContains,
  periodEndingAt,
  periodsOverlap,
  toPeriod,
  widenPeriod,
  clipPeriods,
} from '../../../shared/periods.ts';
import { highest, lowest, median, total, type ValueGetter } from '../../../shared/statistics.ts';
import { frozenPeriodOf, type NodeAbsence, nodeAbsencesOf, SAMPLE_PERSIST_LAG_MS } from './absences.ts';
import { tenureOf } from './tenure.ts';
import { createTimeFormatter, type TimeFormatter } from './words.ts';

/** A node reports these alarms once, and never reports their end. */
const MOMENTARY: ReadonlySet<AlarmKind> = new Set(['logDamaged', 'peerMessage', 'stateDiffers']);

export type TimedSample = RecordedSample & Period;
/** What one node measured of another in one sample. */
export type PeerReport = RecordedSample['peers'][number] & Period & { readonly by: string };

export interface NodeIncidentFacts extends Omit<NodeRecording, 'samples' | 'traffic'> {
  readonly traffic: readonly (ClientTraffic & Period)[];
  readonly samples: readonly TimedSample[];
  /** When the node was a member. */
  readonly tenure: Period;
  /** What the other nodes measured of this one while it was a member. */
  readonly reports: readonly PeerReport[];
  readonly absences: readonly NodeAbsence[];
  /** null: the node is not frozen now. */
  readonly standstill: Period | null;
  readonly alarms: readonly AlarmPeriod[];
  /** Since when no peer has heard the node, if the console cannot reach its host either. Otherwise Infinity. */
  readonly lostSinceUnixMs: number;
}

export interface IndexedIncidentFacts extends Omit<IncidentFacts, 'nodes'>, TimeFormatter {
  readonly nodes: readonly NodeIncidentFacts[];
  /** The samples of all nodes within the period. They are not in time order, so `itemsDuring` cannot search them. */
  readonly samples: readonly TimedSample[];
  /** The period of the incidents that this period was chosen for. null: it was not chosen for an incident. */
  readonly focus: Period | null;
  /** The time that the explanation is about: the focus, or else the whole period. */
  readonly asked: Period;
  /** The causes that the status has named for the incidents of the period. `nodes`: their names. */
  readonly openingFindings: readonly (Period & { readonly name: CauseName; readonly nodes: readonly string[] })[];
  /** When the records were read. */
  readonly nowUnixMs: number;
}

/** Samples of different nodes do not end at the same time, and an effect outlasts its cause. */
export const SAMPLE_SKEW_MS = 2000;
/** The time before the period provides the baseline. */
export const BASELINE_PERIOD_MS = 5 * 60_000;
/**
 * How far to read past the period's end. Snapshots are recorded when they finish, and a short period may show too
 * little of a problem.
 */
export const INCIDENT_TRAILING_MARGIN_MS = 30_000;
/** A running node's last sample is younger than this. */
const RECENT_MS = 2500;

/** A node that has just started compiles its code and connects. That does not count as a problem. */
const WARM_UP_MS = 2000;
/** An incident is seen a little after its cause, and the page rounds a period to seconds. */
const INCIDENT_DOUBT_MS = 2000;
/** A starved node writes its flight record late, so the end of the record is not the end of the problem. */
const STARVED_LAG_MS = 30_000;
const STANDS_OUT_RATIO = 4;
/** Nodes record the lists of their clients this often. */
export const TRAFFIC_WINDOW_MS = 5000;

/** `isFinal`: the incident is closed, so nothing is described as ongoing, or grows from one reading to the next. */
export function indexIncidentFacts(
  facts: IncidentFacts,
  timeZone: string | undefined,
  { isFinal = false } = {},
): IndexedIncidentFacts {
  const read = {
    fromUnixMs: facts.fromUnixMs - BASELINE_PERIOD_MS,
    toUnixMs: facts.toUnixMs + INCIDENT_TRAILING_MARGIN_MS,
  };
  const upToRead = { ...read, fromUnixMs: -Infinity };
  const nodes = facts.nodes.map((node): NodeIncidentFacts => {
    const samples = node.samples.map((sample) => ({ ...sample, ...periodEndingAt(sample.atUnixMs, sample.spanMs) }));
    const ofSlot = facts.nodes.flatMap((other) => reportsOf(other, node.memberSlot));
    const tenure = tenureOf(node, ofSlot, facts.nodes);
    const reports = ofSlot.filter((one) => one.toUnixMs > tenure.fromUnixMs && one.fromUnixMs < tenure.toUnixMs);
    const all = nodeAbsencesOf(node);
    const absences = isFinal ? all.flatMap((one) => (one.isOver ? one : clipPeriods([one], upToRead))) : all;
    const alarms = alarmPeriodsOf(node, absences, read);
    const traffic = (node.traffic ?? []).map((window) => ({
      ...window,
      ...periodEndingAt(window.atUnixMs, window.spanMs),
    }));
    const standstill = frozenPeriodOf(node, reports);
    const isUnreachable = node.problem !== null && node.isHostReachable === false && !node.isRemoved;
    const lostSinceUnixMs = isUnreachable
      ? (highest(reports, ({ heartbeats, toUnixMs }) => (heartbeats ? toUnixMs : null)) ?? -Infinity)
      : Infinity;
    return { ...node, samples, traffic, tenure, reports, absences, alarms, standstill, lostSinceUnixMs };
  });
  const samples = samplesIn({ nodes }, facts);
  const nowUnixMs = highest(nodes, ({ readAtUnixMs }) => readAtUnixMs) ?? facts.toUnixMs;
  const latestUnixMs = lowest(nodes, ({ samples: own, readAtUnixMs, present, standstill }) => {
    const lastUnixMs = own.at(-1)?.toUnixMs ?? 0;
    const maxLagMs = present?.shortage && standstill === null ? STARVED_LAG_MS : RECENT_MS;
    return readAtUnixMs - lastUnixMs < maxLagMs ? lastUnixMs : readAtUnixMs;
  });
  const times = createTimeFormatter(
    { whole: facts, read, latestUnixMs: isFinal ? Infinity : (latestUnixMs ?? nowUnixMs) },
    timeZone,
  );
  const focus = focusOf(facts);
  const openingFindings = (facts.incidents ?? []).flatMap(({ clusterId, cause, ...incident }) => {
    const period = { fromUnixMs: incident.beganAtUnixMs, toUnixMs: incident.endedAtUnixMs ?? nowUnixMs };
    const isOwn =
      clusterId === facts.clusterId && period.fromUnixMs >= facts.fromUnixMs && periodsOverlap(period, facts);
    const name = cause?.isFromRecords ? undefined : cause?.name;
    return isOwn && isCauseName(name) ? { ...period, name, nodes: cause?.nodes ?? [] } : [];
  });
  return { ...facts, ...times, nodes, samples, nowUnixMs, focus, asked: focus ?? toPeriod(facts), openingFindings };
}

/**
 * If a period consists only of incidents and their margins, the explanation is about those incidents, even if something
 * worse happened in a margin.
 */
function focusOf({ incidents = [], ...whole }: IncidentFacts): Period | null {
  const held = incidents
    .filter(({ clusterId }) => clusterId === whole.clusterId)
    .map(({ beganAtUnixMs, endedAtUnixMs }) => ({
      fromUnixMs: beganAtUnixMs,
      toUnixMs: endedAtUnixMs ?? Math.max(beganAtUnixMs, whole.toUnixMs),
    }))
    .filter((incident) => periodContains(widenPeriod(whole, INCIDENT_DOUBT_MS), incident));
  const [all] = episodesOf(held, Number.POSITIVE_INFINITY);
  if (all === undefined || !periodContains(widenPeriod(all, INCIDENT_MARGIN_MS + INCIDENT_DOUBT_MS), whole))
    return null;
  return {
    fromUnixMs: Math.max(whole.fromUnixMs, all.fromUnixMs - INCIDENT_DOUBT_MS),
    toUnixMs: Math.min(whole.toUnixMs, all.toUnixMs + INCIDENT_DOUBT_MS),
  };
}

function reportsOf({ nodeId, samples }: NodeRecording, about: number): PeerReport[] {
  return samples.flatMap(({ peers, atUnixMs, spanMs }) => {
    const peer = peers.find(({ memberSlot }) => memberSlot === about);
    return peer ? { by: nodeId, fromUnixMs: atUnixMs - spanMs, toUnixMs: atUnixMs, ...peer } : [];
  });
}

export const isFlightRecordUnread = ({ problem, samples }: NodeIncidentFacts) =>
  problem !== null && samples.length === 0;

/** Whether the node was down at that time, or only just back. */
export function wasNodeDown(node: NodeIncidentFacts, period: Period): boolean {
  return (
    itemsDuring(node.absences, { fromUnixMs: period.fromUnixMs - WARM_UP_MS, toUnixMs: period.toUnixMs }).length > 0
  );
}

/** What the node's peers measured while the node has no record of its own. */
export function peerReportsAbout(node: NodeIncidentFacts): PeerReport[] {
  return node.reports.filter((report) => itemsDuring(node.samples, report).length === 0 && !wasNodeDown(node, report));
}

/** The write to its log that the node is still waiting for. null: its disk does not hang now. */
export function diskHangOf({ present, readAtUnixMs }: NodeIncidentFacts): Period | null {
  const pendingMs = present?.writePendingMs ?? 0;
  return pendingMs >= DISK_HANGS_AFTER_MS ? periodEndingAt(readAtUnixMs, pendingMs) : null;
}

/** False if a node did not measure its client port and its links for a part of the period. */
export const wereCallsCounted = ({ samples }: IndexedIncidentFacts) => samples.every(({ okCalls }) => okCalls !== null);

/** `text`, if every node has counted its calls. */
export const textIfCallsCounted = (facts: IndexedIncidentFacts, text: string) =>
  wereCallsCounted(facts) ? text : null;

/** The samples of all nodes, not in time order. */
export const samplesIn = ({ nodes }: Pick<IndexedIncidentFacts, 'nodes'>, period: Period) =>
  nodes.flatMap(({ samples }) => itemsDuring(samples, period));

/** Extends the period of something that may have lasted longer than the records show. */
export function extendPeriod(
  { nowUnixMs }: IndexedIncidentFacts,
  { fromUnixMs, toUnixMs }: Period,
  ms = TRAFFIC_WINDOW_MS,
): Period {
  return { fromUnixMs, toUnixMs: Math.min(toUnixMs + ms, nowUnixMs) };
}

export function longestPauseMs(node: NodeIncidentFacts, period: Period): number {
  return itemsDuring(node.samples, period).reduce(
    (longest, sample) => Math.max(longest, sample.longestPauseMs ?? 0),
    0,
  );
}

/** Whether another node did far better at the same time. */
export function isNodeOutlier(
  indexed: IndexedIncidentFacts,
  episode: Period & { parts: readonly TimedSample[] },
  figure: ValueGetter<TimedSample>,
): boolean {
  const best = lowest(indexed.nodes, (node) => median(itemsDuring(node.samples, episode), figure));
  return best !== null && (median(episode.parts, figure) ?? 0) > best * STANDS_OUT_RATIO;
}

/** The worst value in the period as a sentence; null: a node that ran has not recorded the figure. */
export function describeWorstValue(
  indexed: IndexedIncidentFacts,
  figure: ValueGetter<TimedSample>,
  say: (value: number) => string,
): string | null {
  const worst = highest(indexed.samples, figure);
  const lacksIt = (samples: readonly TimedSample[]) =>
    samples.length > 0 && samples.every((one) => figure(one) === null);
  return worst === null || indexed.nodes.some(({ samples }) => lacksIt(itemsDuring(samples, indexed)))
    ? null
    : say(worst);
}

/** The node's events of one kind, each with the time that it took. */
export function eventsOf(node: NodeIncidentFacts, kind: string) {
  return node.events
    .filter((event) => event.kind === kind)
    .map((event) => ({ ...event, ...periodEndingAt(event.atUnixMs, event.ms ?? 0) }));
}

/** A record ends up to a second before its process does. */
const ACT_DOUBT_MS = 1500;

/** The operator's action of one of these kinds that was running at that time, on this node or the whole cluster. */
export function operatorActionAt(
  indexed: Pick<IncidentFacts, 'acts'>,
  { kinds, node, atUnixMs }: { kinds: readonly string[]; node: Pick<NodeIncidentFacts, 'nodeId'>; atUnixMs: number },
) {
  const instant = widenPeriod(periodEndingAt(atUnixMs, 0), ACT_DOUBT_MS);
  return indexed.acts.find(
    (act) => kinds.includes(act.kind) && (act.nodeId ?? node.nodeId) === node.nodeId && periodsOverlap(act, instant),
  );
}

/** The episodes in which the nodes counted something repeatedly. */
export function repeatedEpisodes(
  { nodes }: IndexedIncidentFacts,
  figure: ValueGetter<TimedSample>,
  gapMs = CLIENT_RETRY_GAP_MS,
) {
  const counting = nodes.flatMap(({ samples }) => samples.filter(figure));
  return episodesOf(counting, gapMs)
    .map((episode) => ({ ...episode, count: total(episode.parts, figure) }))
    .filter(({ count }) => count >= MIN_REPEATED_FAILURES);
}

type AlarmPeriod = Alarm & Period;

/**
 * When a node's alarms were active, according to its events and its current report. `read`: the period that was read
 * from the record. An alarm ends with the run that raised it.
 */
function alarmPeriodsOf(node: NodeRecording, absences: readonly NodeAbsence[], read: Period): AlarmPeriod[] {
  const spans: (Alarm & { fromUnixMs: number; toUnixMs: number })[] = [];
  const standing = (kind: AlarmKind, memberSlot: number | undefined, atUnixMs: number) =>
    spans.findLast((span) => span.kind === kind && span.memberSlot === memberSlot && span.toUnixMs >= atUnixMs);
  const startOfRun = (atUnixMs: number) =>
    absences.findLast(({ toUnixMs }) => toUnixMs <= atUnixMs)?.toUnixMs ?? read.fromUnixMs;
  const endOfRun = (atUnixMs: number) =>
    Math.max(atUnixMs, absences.find(({ toUnixMs }) => toUnixMs > atUnixMs)?.fromUnixMs ?? node.readAtUnixMs);
  for (const { alarm, atUnixMs, text, systemError, lastError, ...event } of node.events) {
    if (alarm === undefined) continue;
    const { kind, isOver } = alarm;
    const memberSlot = event.memberSlot ?? undefined;
    const span = standing(kind, memberSlot, atUnixMs);
    if (span !== undefined && isOver) span.toUnixMs = atUnixMs;
    if (span !== undefined && systemError) Object.assign(span, { text, systemError, lastError });
    if (span !== undefined) continue;
    // The alarm was raised before the period that was read.
    const isOld = isOver || (event.kind === 'alarmStands' && !MOMENTARY.has(kind));
    const toUnixMs = isOver || MOMENTARY.has(kind) ? atUnixMs : Math.min(endOfRun(atUnixMs), read.toUnixMs);
    const fromUnixMs = isOld ? startOfRun(atUnixMs) : atUnixMs;
    spans.push({ kind, memberSlot, text, systemError, lastError, fromUnixMs, toUnixMs });
  }
  const last = node.samples.at(-1);
  const isWritten = last !== undefined && node.readAtUnixMs - last.atUnixMs < SAMPLE_PERSIST_LAG_MS;
  // Add current alarms only if the record may lack them, because it is no longer written.
  if (node.readAtUnixMs > read.toUnixMs || isWritten) return spans;
  const fromUnixMs = last?.atUnixMs ?? startOfRun(node.readAtUnixMs);
  const unrecorded = (node.present?.alarms ?? []).filter(
    ({ kind, memberSlot }) => !standing(kind, memberSlot, fromUnixMs),
  );
  return [...spans, ...unrecorded.map((alarm) => ({ ...alarm, fromUnixMs, toUnixMs: node.readAtUnixMs }))];
}

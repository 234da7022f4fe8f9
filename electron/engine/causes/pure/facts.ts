/** The facts, indexed for the rules. */
import type { RecordedSample, RunEnd } from '../../../../cluster-node/contract/recording.ts';
import type { Facts, NodeRecording } from '../../../contract/causes.ts';
import { MARGIN_MS } from '../../../contract/incidents.ts';
import type { Period } from '../../../contract/period.ts';
import { contains, during, endingAt, episodesOf, overlap, widened } from './periods.ts';
import { type Figure, highest, lowest, median } from './statistics.ts';
import { timeTeller } from './words.ts';

export type Sample = RecordedSample & Period;
/** What one node measured of another in one sample. */
export type Report = RecordedSample['peers'][number] & Period & { readonly by: string };
/** A period in which the node had no process that served requests. */
export type Absence = Pick<RunEnd, 'way' | 'text'> & Period & { readonly isOver: boolean };

export interface NodeFacts extends Omit<NodeRecording, 'samples'> {
  readonly samples: readonly Sample[];
  /** What the other nodes measured of this one. */
  readonly reports: readonly Report[];
  readonly absences: readonly Absence[];
}

export interface IndexedFacts extends Omit<Facts, 'nodes'> {
  readonly nodes: readonly NodeFacts[];
  /** The samples of all nodes within the period. */
  readonly samples: readonly Sample[];
  /** The period of the incidents that this period was chosen for. null: it was not chosen for an incident. */
  readonly focus: Period | null;
  /** "from 14:02:11 to 14:02:40", or "at 14:02:11". */
  readonly when: (period: Period) => string;
}

/** A node that has just started compiles its code and connects. That does not count as a problem. */
const WARM_UP_MS = 2000;
/** An incident is seen a little after its cause, and the page rounds a period to seconds. */
const INCIDENT_DOUBT_MS = 2000;
const STANDS_OUT_RATIO = 4;

export function indexFacts(facts: Facts, timeZone: string | undefined): IndexedFacts {
  const nodes = facts.nodes.map((node): NodeFacts => {
    const samples = node.samples.map((sample) => ({ ...sample, ...endingAt(sample.atUnixMs, sample.spanMs) }));
    const reports = facts.nodes.flatMap((other) => reportsOf(other, node.memberSlot));
    return { ...node, samples, reports, absences: absencesOf(node, reports) };
  });
  const samples = nodes.flatMap((node) => during(node.samples, facts));
  return { ...facts, nodes, samples, focus: focusOf(facts), when: timeTeller(facts, timeZone) };
}

/**
 * If a period consists only of incidents and their margins, the explanation is about those incidents, even if something
 * worse happened in a margin.
 */
function focusOf({ incidents = [], ...whole }: Facts): Period | null {
  const held = incidents
    .filter(({ clusterId }) => clusterId === whole.clusterId)
    .map(({ beganAtUnixMs, endedAtUnixMs }) => ({
      fromUnixMs: beganAtUnixMs,
      toUnixMs: endedAtUnixMs ?? Math.max(beganAtUnixMs, whole.toUnixMs),
    }))
    .filter((incident) => contains(widened(whole, INCIDENT_DOUBT_MS), incident));
  const [all] = episodesOf(held, Number.POSITIVE_INFINITY);
  if (all === undefined || !contains(widened(all, MARGIN_MS + INCIDENT_DOUBT_MS), whole)) return null;
  return {
    fromUnixMs: Math.max(whole.fromUnixMs, all.fromUnixMs - INCIDENT_DOUBT_MS),
    toUnixMs: Math.min(whole.toUnixMs, all.toUnixMs + INCIDENT_DOUBT_MS),
  };
}

function reportsOf({ nodeId, samples }: NodeRecording, about: number): Report[] {
  return samples.flatMap(({ peers, atUnixMs, spanMs }) => {
    const peer = peers.find(({ memberSlot }) => memberSlot === about);
    return peer ? { by: nodeId, fromUnixMs: atUnixMs - spanMs, toUnixMs: atUnixMs, ...peer } : [];
  });
}

function absencesOf(node: NodeRecording, reports: readonly Report[]): Absence[] {
  const heard = reports.filter(({ heartbeats }) => heartbeats).sort((a, b) => a.toUnixMs - b.toUnixMs);
  const absence = ({ way, text, agoMs }: RunEnd, atUnixMs: number) => {
    const unrecorded = endingAt(atUnixMs, agoMs);
    // A power cut loses the last lines of the record. The peers know how long the node really ran.
    const lastHeard = during(heard, unrecorded).findLast(({ toUnixMs }) => toUnixMs < atUnixMs);
    return { way, text, fromUnixMs: Math.max(unrecorded.fromUnixMs, lastHeard?.fromUnixMs ?? 0), toUnixMs: atUnixMs };
  };
  const starts = node.events.filter(({ kind }) => kind === 'runBegan' || kind === 'started');
  const past = starts.flatMap(({ lastRun, atUnixMs }, at) => {
    const next = starts[at + 1];
    const toUnixMs = next?.kind === 'started' ? next.atUnixMs : atUnixMs;
    return lastRun ? { ...absence(lastRun, atUnixMs), toUnixMs, isOver: true } : [];
  });
  return node.lastRun ? [...past, { ...absence(node.lastRun, node.readAtUnixMs), isOver: false }] : past;
}

/** Whether the node was down at that time, or only just back. */
export function wasAway(node: NodeFacts, period: Period): boolean {
  return during(node.absences, { fromUnixMs: period.fromUnixMs - WARM_UP_MS, toUnixMs: period.toUnixMs }).length > 0;
}

/** What the node's peers measured while the node has no record of its own. */
export function hearsay(node: NodeFacts): Report[] {
  return node.reports.filter((report) => during(node.samples, report).length === 0 && !wasAway(node, report));
}

export function longestPauseMs(node: NodeFacts, period: Period): number {
  return during(node.samples, period).reduce((longest, sample) => Math.max(longest, sample.longestPauseMs ?? 0), 0);
}

/** Whether another node did far better at the same time. */
export function standsOut(
  indexed: IndexedFacts,
  episode: Period & { parts: readonly Sample[] },
  figure: Figure<Sample>,
): boolean {
  const best = lowest(indexed.nodes, (node) => median(during(node.samples, episode), figure));
  return best !== null && (median(episode.parts, figure) ?? 0) > best * STANDS_OUT_RATIO;
}

/** The worst value in the period as a sentence; null: the figure was not recorded. */
export function atWorst(indexed: IndexedFacts, figure: Figure<Sample>, say: (value: number) => string): string | null {
  const worst = highest(indexed.samples, figure);
  return worst === null ? null : say(worst);
}

/** The node's events of one kind, each with the time that it took. */
export function eventsOf(node: NodeFacts, kind: string) {
  return node.events
    .filter((event) => event.kind === kind)
    .map((event) => ({ ...event, ...endingAt(event.atUnixMs, event.ms ?? 0) }));
}

/** A record ends up to a second before its process does. */
const ACT_DOUBT_MS = 1500;

/**
 * The operator's action of one of these kinds that was running at that moment, on this node or on the whole cluster.
 */
export function actAt(
  indexed: IndexedFacts,
  { kinds, node, atUnixMs }: { kinds: readonly string[]; node: NodeFacts; atUnixMs: number },
) {
  const moment = widened(endingAt(atUnixMs, 0), ACT_DOUBT_MS);
  return indexed.acts.find(
    (act) => kinds.includes(act.kind) && (act.nodeId ?? node.nodeId) === node.nodeId && overlap(act, moment),
  );
}

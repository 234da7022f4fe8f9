/** The course of an incident in a few lines, from the first sign to the recovery. */
import type { IncidentReport } from '../../../contract/incidents/causes.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  episodesOf,
  itemsDuring,
  periodEndingAt,
  periodMs,
  periodsOverlap,
  widenPeriod,
} from '../../../shared/periods.ts';
import { capitalized } from '../../../shared/post-mortem.ts';
import { highest } from '../../../shared/statistics.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import { commitP99MsOf, mayHaveLastedLonger } from './effect.ts';
import { failedCallCount } from './experience.ts';
import {
  type IndexedIncidentFacts,
  isFlightRecordUnread,
  type NodeIncidentFacts,
  samplesIn,
  type TimedSample,
  SAMPLE_SKEW_MS,
} from './facts.ts';
import { isHeardAfter } from './silences.ts';
import { membersDuring } from './tenure.ts';
import { durationText, periodDurationText, nodeNamesOf } from './words.ts';

export const MAX_INCIDENT_TIMELINE_LINES = 10;
const MAX_REASONS = 3;
/** Lesser facts are added up to this many lines. */
const FILLED_LINES = 7;
/** A leader election within this time after the problem is still part of its timeline. */
const AFTERMATH_MS = 5000;

type Line = IncidentReport['timeline'][number];
const line = (kind: Line['kind'], atUnixMs: number, text: string): Line => ({
  kind,
  atUnixMs,
  text: `${capitalized(text)}.`,
});

export interface IncidentTimelineInput {
  readonly effect: ClientEffect | null;
  /** What clients noticed at other times. */
  readonly otherEffects: readonly ClientEffect[];
  /** The main cause comes first. */
  readonly reasons: readonly NamedCause[];
  /** What the injected faults among the reasons did. */
  readonly consequences: readonly NamedCause[];
  /** Every occurrence of the main cause, if it ends a node's process. */
  readonly exits: readonly NamedCause[];
  /** The time of the effect, or else of the main cause. */
  readonly period: Period;
}

/** `otherLines`: the number of lines that the caller adds. */
export function incidentTimelineOf(
  facts: IndexedIncidentFacts,
  course: IncidentTimelineInput,
  otherLines: number,
): Line[] {
  const { effect, reasons: all, consequences, exits, period } = course;
  const repeats = exits.filter((exit) => !all.some(({ fromUnixMs }) => fromUnixMs === exit.fromUnixMs));
  const reasons = mergeSimultaneous(all).slice(0, MAX_REASONS);
  const [main = period] = reasons;
  const [whole = period] = episodesOf([period, main, ...repeats], Number.POSITIVE_INFINITY);
  // Do not list a line before its cause. A sample is dated by its start, which may be just before the cause.
  const afterCause = (one: Line) => {
    const near = reasons.map(({ fromUnixMs }) => fromUnixMs).filter((at) => at - one.atUnixMs <= SAMPLE_SKEW_MS);
    return { ...one, atUnixMs: Math.max(one.atUnixMs, ...near) };
  };
  const ends = reasons.flatMap((one) => endOf(facts, one));
  const limits = facts.acts.filter(
    (act) => act.kind === 'clientLimit' && periodsOverlap(act, widenPeriod(whole, AFTERMATH_MS)),
  );
  const elections = leaderChanges(facts, whole);
  // Do not list a recovery before the election that brought it. An election is dated by a sample's end, which may be later.
  const afterElection = (one: Line) => {
    const near = elections.map(({ atUnixMs }) => atUnixMs + 1).filter((at) => at - one.atUnixMs <= SAMPLE_SKEW_MS);
    return { ...one, atUnixMs: Math.max(one.atUnixMs, ...near) };
  };
  const needed = [
    ...reasons.map((one) => line('cause', one.fromUnixMs, clauseOf(one))),
    ...consequences
      .filter(({ name }) => name !== 'catchUp')
      .slice(0, Math.max(1, MAX_REASONS + 1 - reasons.length))
      .map((one) => afterCause(line('event', one.fromUnixMs, clauseOf(one)))),
    ...(effect ? [afterCause(onsetOf(effect))] : []),
    ...limits.slice(-2).map((act) => line('event', act.fromUnixMs, `${act.who} ran "${act.title}"`)),
    ...ends.slice(0, 1),
    ...course.otherEffects.map((one) => line('effect', one.fromUnixMs, `${one.text} for ${periodDurationText(one)}`)),
    ...outcomeOf(
      facts,
      effect && !mayHaveLastedLonger(effect, all) && course.otherEffects.every((one) => one.toUnixMs <= period.toUnixMs)
        ? { ...effect, ...effect.impact }
        : null,
      whole,
    ).map(afterElection),
    ...repeats
      .filter((_, at) => at === 0 || at >= repeats.length - 2)
      .map((one) => line('cause', one.fromUnixMs, clauseOf(one))),
    ...elections,
    ...ends.slice(1),
  ].slice(0, MAX_INCIDENT_TIMELINE_LINES - otherLines);
  const lesser = [...beforeIt(facts, whole), ...signsIn(facts, whole).map(afterCause)];
  return [...needed, ...lesser.slice(0, Math.max(0, FILLED_LINES - needed.length))].sort(
    (a, b) => a.atUnixMs - b.atUnixMs,
  );
}

/** Merges a cause that began and ended on several nodes together: "node-2 and node-3 were frozen". */
function mergeSimultaneous(reasons: readonly NamedCause[]): NamedCause[] {
  const isAlike = (a: NamedCause, b: NamedCause) =>
    a.subject !== undefined &&
    b.subject !== undefined &&
    a.text === b.text &&
    a.remark === b.remark &&
    Math.max(Math.abs(a.fromUnixMs - b.fromUnixMs), Math.abs(a.toUnixMs - b.toUnixMs)) <= SAMPLE_SKEW_MS;
  const groups = Map.groupBy(reasons, (one) => reasons.find((other) => isAlike(one, other)) ?? one);
  return Array.from(groups, ([first, group]) => {
    if (group.length === 1 || first.subject === undefined) return group[0] ?? first;
    const { plural } = first.subject;
    const name = nodeNamesOf(group.flatMap(({ subject }) => subject ?? []));
    return { ...first, nodes: group.flatMap(({ nodes }) => nodes), text: plural, subject: { name, plural } };
  });
}

function onsetOf({ text, impact, again, ...period }: ClientEffect): Line {
  const length = impact ? ` for ${periodDurationText(period)}` : '';
  return line('effect', period.fromUnixMs, `${text}${length}${again ? ` (${again})` : ''}`);
}

const clauseOf = ({ subject, text, remark }: NamedCause) =>
  [subject?.name, text, remark && `(${remark})`].filter(Boolean).join(' ');

const isOver = (facts: IndexedIncidentFacts, period: Period) =>
  !facts.goesOn(period) && !facts.isCut(periodEndingAt(period.toUnixMs, 0));

function endOf(facts: IndexedIncidentFacts, one: NamedCause): Line[] {
  if (!isOver(facts, one) || periodMs(one) < SAMPLE_SKEW_MS) return [];
  // The silence of a node without a record also ends when the node is removed.
  const isBack =
    one.strength?.isDown && one.nodes.every((node) => !isFlightRecordUnread(node) || isHeardAfter(node, one));
  const what = one.fault ? 'the fault ended' : isBack ? `${nodeNamesOf(one.nodes)} started again` : null;
  const brief = one.cause.brief(nodeNamesOf(one.nodes) || 'the nodes');
  if (what === null && one.nodes.some(isFlightRecordUnread))
    return [line('event', one.toUnixMs, `the cause (${brief}) was last observed`)];
  return [line('recovery', one.toUnixMs, `${what ?? `the cause (${brief}) ended`} after ${periodDurationText(one)}`)];
}

function outcomeOf(facts: IndexedIncidentFacts, effect: ClientEffect | null, whole: Period): Line[] {
  const scope = membersDuring(facts, whole).some(({ problem }) => problem !== null)
    ? ' on the nodes with a flight record'
    : '';
  const served: Line[] = [];
  if (effect && isOver(facts, effect) && !(effect.impact && facts.goesOn(widenPeriod(effect, SAMPLE_SKEW_MS)))) {
    const { toUnixMs } = whole.toUnixMs - effect.toUnixMs <= SAMPLE_SKEW_MS ? whole : effect;
    served.push(line('recovery', toUnixMs, `${effect.again ? 'this outage' : 'the effect on clients'} ended${scope}`));
  }
  const unresolved = served.length > 0 ? 'the cause was still present' : 'the problem had not ended yet';
  if (!isOver(facts, whole)) return [...served, line('event', Math.min(whole.toUnixMs, facts.nowUnixMs), unresolved)];
  const last = periodEndingAt(whole.toUnixMs, SAMPLE_SKEW_MS);
  const head = highest(samplesIn(facts, last), ({ decidedUpTo }) => decidedUpTo) ?? 0;
  const caughtUp = membersDuring(facts, last).map(({ samples }) =>
    samples.find(
      (one) => one.toUnixMs >= whole.toUnixMs && one.hasQuorum && one.believedLeader && (one.decidedUpTo ?? 0) >= head,
    ),
  );
  if (caughtUp.includes(undefined)) return served;
  const atUnixMs = highest(caughtUp, (one) => one?.toUnixMs ?? null) ?? 0;
  return [...served, line('recovery', atUnixMs, 'every node was working and had caught up')];
}

function samplesInOrder(
  { nodes }: IndexedIncidentFacts,
  period: Period,
): (TimedSample & { readonly node: NodeIncidentFacts })[] {
  return nodes
    .flatMap((node) => itemsDuring(node.samples, period).map((sample) => ({ ...sample, node })))
    .sort((a, b) => a.toUnixMs - b.toUnixMs);
}

const leaderIn = ({ nodes }: IndexedIncidentFacts, sample: TimedSample) =>
  nodes.find(({ memberSlot }) => memberSlot === sample.believedLeader);

function leaderChanges(facts: IndexedIncidentFacts, whole: Period): Line[] {
  const changes: Line[] = [];
  let last: { readonly leader: NodeIncidentFacts; readonly ballot: number } | undefined;
  for (const sample of samplesInOrder(facts, {
    fromUnixMs: whole.fromUnixMs - SAMPLE_SKEW_MS,
    toUnixMs: whole.toUnixMs + AFTERMATH_MS,
  })) {
    const [leader, ballot] = [leaderIn(facts, sample), sample.leaderBallot ?? 0];
    if (leader === undefined || ballot < (last?.ballot ?? 0)) continue;
    if (last && last.leader !== leader)
      changes.push(line('event', sample.toUnixMs, `${leader.name} took over leadership from ${last.leader.name}`));
    last = { leader, ballot };
  }
  const [first] = changes;
  return first && changes.length > 2
    ? [{ ...first, text: `${first.text} The leader changed ${changes.length} times in total.` }]
    : changes;
}

function beforeIt(facts: IndexedIncidentFacts, { fromUnixMs }: Period): Line[] {
  const atUnixMs = fromUnixMs - SAMPLE_SKEW_MS;
  const before = periodEndingAt(atUnixMs, SAMPLE_SKEW_MS);
  const working = samplesInOrder(facts, before).filter(({ hasQuorum }) => hasQuorum);
  const leader = working.map((sample) => leaderIn(facts, sample)).findLast(Boolean);
  const members = membersDuring(facts, periodEndingAt(atUnixMs, 0));
  const onlyHeard = members.filter(
    (node) =>
      itemsDuring(node.samples, before).length === 0 &&
      node.reports.some((report) => report.heartbeats && periodsOverlap(report, before)),
  );
  const count = new Set(working.map(({ node }) => node)).size + onlyHeard.length;
  const state = `recorded as working${onlyHeard.length > 0 ? ' or heard by a peer' : ''}`;
  const nodes = members.length === 1 ? '' : `, and ${count} of ${members.length} nodes were ${state}`;
  return leader ? [line('event', atUnixMs, `before: ${leader.name} was the leader${nodes}`)] : [];
}

/** The first and the worst signs that the nodes recorded. */
function signsIn(facts: IndexedIncidentFacts, whole: Period): Line[] {
  const samples = samplesInOrder(facts, whole);
  const cutOff = samples.find(({ hasQuorum }) => hasQuorum === 0);
  // A standby's own writes fail without any client.
  const failing = samples.find((one) => one.failedWrites && (one.okCalls !== 0 || failedCallCount(one)));
  const [slowest] = samples.filter(commitP99MsOf).sort((a, b) => (commitP99MsOf(b) ?? 0) - (commitP99MsOf(a) ?? 0));
  const unheard = facts.nodes.flatMap(({ name, reports }) => {
    const silent = reports.find((report) => report.heartbeats === 0 && periodsOverlap(report, whole));
    const listener = facts.nodes.find(({ nodeId }) => nodeId === silent?.by);
    return silent ? line('event', silent.fromUnixMs, `${listener?.name} lost contact with ${name}`) : [];
  });
  return [
    failing && line('effect', failing.toUnixMs, `the first write failed on ${failing.node.name}`),
    cutOff ? line('event', cutOff.toUnixMs, `${cutOff.node.name} had no quorum`) : unheard[0],
    slowest &&
      line(
        'event',
        slowest.toUnixMs,
        `commits were slowest on ${slowest.node.name}, at ${durationText(commitP99MsOf(slowest))}`,
      ),
  ].flatMap((one) => one ?? []);
}

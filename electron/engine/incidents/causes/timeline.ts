/** The course of an incident in a few lines, from the first sign to the recovery. */
import type { Report } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { during, endingAt, episodesOf, lengthOf, overlap, widened } from '../../../shared/periods.ts';
import { capitalized } from '../../../shared/post-mortem.ts';
import { highest } from '../../../shared/statistics.ts';
import type { Named } from './cause.ts';
import { commitMs, type Effect, mayHaveLastedLonger } from './effect.ts';
import { type IndexedFacts, isUnread, type NodeFacts, type Sample, samplesIn } from './facts.ts';
import { NEAR_MS } from './sentence.ts';
import { duration, lasted, namesOf } from './words.ts';

const MOST_LINES = 10;
const MOST_REASONS = 3;
/** Lesser facts are added up to this many lines. */
const FILLED_LINES = 7;
/** A leader that is elected this long after the trouble still belongs to its course. */
const AFTERMATH_MS = 5000;

type Line = Report['timeline'][number];
const line = (kind: Line['kind'], atUnixMs: number, text: string): Line => ({
  kind,
  atUnixMs,
  text: `${capitalized(text)}.`,
});

export interface Course {
  readonly effect: Effect | null;
  /** What clients noticed at other times. */
  readonly otherEffects: readonly Effect[];
  /** The main one first. */
  readonly reasons: readonly Named[];
  /** What the injected faults among the reasons did. */
  readonly consequences: readonly Named[];
  /** Every occurrence of the main cause, if it ends a node's process. */
  readonly exits: readonly Named[];
  /** The time of the effect, or else of the main cause. */
  readonly period: Period;
}

/** `otherLines`: how many the caller adds. */
export function timelineOf(facts: IndexedFacts, course: Course, otherLines: number): Line[] {
  const { effect, reasons: all, consequences, exits, period } = course;
  const repeats = exits.filter((exit) => !all.some(({ fromUnixMs }) => fromUnixMs === exit.fromUnixMs));
  const reasons = all.slice(0, MOST_REASONS);
  const [main = period] = reasons;
  const [whole = period] = episodesOf([period, main, ...repeats], Number.POSITIVE_INFINITY);
  // A sample is dated by its beginning, which may be just before the cause.
  const afterCause = (one: Line) => {
    const near = reasons.map(({ fromUnixMs }) => fromUnixMs).filter((at) => at - one.atUnixMs <= NEAR_MS);
    return { ...one, atUnixMs: Math.max(one.atUnixMs, ...near) };
  };
  const ends = reasons.flatMap((one) => endOf(facts, one));
  const limits = facts.acts.filter((act) => act.kind === 'clientLimit' && overlap(act, widened(whole, AFTERMATH_MS)));
  const elections = leaderChanges(facts, whole);
  // A new leader is dated by the end of a sample, which may be just after the recovery that it brought.
  const afterElection = (one: Line) => {
    const near = elections.map(({ atUnixMs }) => atUnixMs + 1).filter((at) => at - one.atUnixMs <= NEAR_MS);
    return { ...one, atUnixMs: Math.max(one.atUnixMs, ...near) };
  };
  const needed = [
    ...reasons.map((one) => line('cause', one.fromUnixMs, clauseOf(one))),
    ...consequences
      .filter(({ name }) => name !== 'catchUp')
      .slice(0, Math.max(1, MOST_REASONS + 1 - reasons.length))
      .map((one) => afterCause(line('event', one.fromUnixMs, clauseOf(one)))),
    ...(effect ? [afterCause(onsetOf(effect))] : []),
    ...limits.slice(-2).map((act) => line('event', act.fromUnixMs, `${act.who} ran "${act.title}"`)),
    ...ends.slice(0, 1),
    ...course.otherEffects.map((one) => line('effect', one.fromUnixMs, `${one.text} for ${lasted(one)}`)),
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
  ].slice(0, MOST_LINES - otherLines);
  const lesser = [...beforeIt(facts, whole), ...signsIn(facts, whole).map(afterCause)];
  return [...needed, ...lesser.slice(0, Math.max(0, FILLED_LINES - needed.length))].sort(
    (a, b) => a.atUnixMs - b.atUnixMs,
  );
}

function onsetOf({ text, impact, again, ...period }: Effect): Line {
  const length = impact ? ` for ${lasted(period)}` : '';
  return line('effect', period.fromUnixMs, `${text}${length}${again ? ` (${again})` : ''}`);
}

const clauseOf = ({ subject, text, remark }: Named) =>
  [subject?.name, text, remark && `(${remark})`].filter(Boolean).join(' ');

const isOver = (facts: IndexedFacts, period: Period) =>
  !facts.goesOn(period) && !facts.isCut(endingAt(period.toUnixMs, 0));

function endOf(facts: IndexedFacts, one: Named): Line[] {
  if (!isOver(facts, one) || lengthOf(one) < NEAR_MS) return [];
  const what = one.fault ? 'the fault ended' : one.strength?.isDown ? `${namesOf(one.nodes)} started again` : null;
  const brief = one.cause.brief(namesOf(one.nodes) || 'the nodes');
  if (what === null && one.nodes.some(isUnread))
    return [line('event', one.toUnixMs, `the cause (${brief}) was last observed`)];
  return [line('recovery', one.toUnixMs, `${what ?? `the cause (${brief}) ended`} after ${lasted(one)}`)];
}

function outcomeOf(facts: IndexedFacts, effect: Effect | null, whole: Period): Line[] {
  const scope = facts.nodes.some(({ problem }) => problem !== null) ? ' on the nodes with a flight record' : '';
  const served: Line[] = [];
  if (effect && isOver(facts, effect) && !(effect.impact && facts.goesOn(widened(effect, NEAR_MS)))) {
    const { toUnixMs } = whole.toUnixMs - effect.toUnixMs <= NEAR_MS ? whole : effect;
    served.push(line('recovery', toUnixMs, `${effect.again ? 'this outage' : 'the effect on clients'} ended${scope}`));
  }
  const unresolved = served.length > 0 ? 'the cause was still present' : 'the problem had not ended yet';
  if (!isOver(facts, whole)) return [...served, line('event', Math.min(whole.toUnixMs, facts.nowUnixMs), unresolved)];
  const last = endingAt(whole.toUnixMs, NEAR_MS);
  const head = highest(samplesIn(facts, last), ({ decidedUpTo }) => decidedUpTo) ?? 0;
  const caughtUp = facts.nodes.map(({ samples }) =>
    samples.find(
      (one) => one.toUnixMs >= whole.toUnixMs && one.hasQuorum && one.believedLeader && (one.decidedUpTo ?? 0) >= head,
    ),
  );
  if (caughtUp.includes(undefined)) return served;
  const atUnixMs = highest(caughtUp, (one) => one?.toUnixMs ?? null) ?? 0;
  return [...served, line('recovery', atUnixMs, 'every node was working and had caught up')];
}

function samplesInOrder({ nodes }: IndexedFacts, period: Period): (Sample & { readonly node: NodeFacts })[] {
  return nodes
    .flatMap((node) => during(node.samples, period).map((sample) => ({ ...sample, node })))
    .sort((a, b) => a.toUnixMs - b.toUnixMs);
}

const leaderIn = ({ nodes }: IndexedFacts, sample: Sample) =>
  nodes.find(({ memberSlot }) => memberSlot === sample.believedLeader);

function leaderChanges(facts: IndexedFacts, whole: Period): Line[] {
  const changes: Line[] = [];
  let last: { readonly leader: NodeFacts; readonly ballot: number } | undefined;
  for (const sample of samplesInOrder(facts, {
    fromUnixMs: whole.fromUnixMs - NEAR_MS,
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

function beforeIt(facts: IndexedFacts, { fromUnixMs }: Period): Line[] {
  const atUnixMs = fromUnixMs - NEAR_MS;
  const working = samplesInOrder(facts, endingAt(atUnixMs, NEAR_MS)).filter(({ hasQuorum }) => hasQuorum);
  const leader = working.map((sample) => leaderIn(facts, sample)).findLast(Boolean);
  const count = new Set(working.map(({ node }) => node)).size;
  const nodes =
    facts.nodes.length === 1 ? '' : `, and ${count} of ${facts.nodes.length} nodes were recorded as working`;
  return leader ? [line('event', atUnixMs, `before: ${leader.name} was the leader${nodes}`)] : [];
}

/** What the nodes noticed first, and at worst. */
function signsIn(facts: IndexedFacts, whole: Period): Line[] {
  const samples = samplesInOrder(facts, whole);
  const cutOff = samples.find(({ hasQuorum }) => hasQuorum === 0);
  const failing = samples.find(({ failedWrites }) => failedWrites);
  const [slowest] = samples.filter(commitMs).sort((a, b) => (commitMs(b) ?? 0) - (commitMs(a) ?? 0));
  const unheard = facts.nodes.flatMap(({ name, reports }) => {
    const silent = reports.find((report) => report.heartbeats === 0 && overlap(report, whole));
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
        `commits were slowest on ${slowest.node.name}, at ${duration(commitMs(slowest))}`,
      ),
  ].flatMap((one) => one ?? []);
}

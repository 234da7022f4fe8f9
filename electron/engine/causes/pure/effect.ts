/** What clients noticed, and who led meanwhile. */

import { listed } from '../../../../cluster-node/contract/wording.ts';
import type { Evidence } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { inChart, nodeSeries } from './cause.ts';
import type { IndexedFacts, NodeFacts, Sample } from './facts.ts';
import { contains, during, endingAt, episodesOf, lengthOf, overlap, whenAtLeast, widened } from './periods.ts';
import { highest, limitOver, total, usual } from './statistics.ts';
import { duration } from './words.ts';

const SLOW_COMMIT_MS = { atLeast: 50, atMost: 250 };
const SHORTEST_STOP_MS = 1000;

/** The worst thing within the period, or within its focus; its text is a clause. null: clients noticed nothing. */
export function effectOf(facts: IndexedFacts): Evidence | null {
  const worst = <T extends Period>(periods: readonly T[], weigh: (period: T) => number = lengthOf) =>
    periods.filter((period) => overlap(period, facts.focus ?? facts)).sort((a, b) => weigh(b) - weigh(a))[0];
  const decided = nodeSeries(facts.nodes, 'decidedUpTo');
  const stalls = facts.nodes.flatMap((node) =>
    episodesOf(stalledSamples(node), 100).map((stall) => ({ ...stall, node })),
  );
  const isAllRead = facts.nodes.every(({ problem }) => problem === null);
  const ofAll = stalls.filter(
    (stall) => isAllRead && lengthOf(stall) > 1.5 * SHORTEST_STOP_MS && !wasDeciding(facts, stall),
  );
  const stop = worst(episodesOf([...withoutMajority(facts), ...ofAll], 0));
  if (stop) return inChart(stop, decided, `Writes stopped ${facts.when(stop)}`);
  const stall = worst(stalls);
  if (stall) return inChart(stall, decided, `Writes through ${stall.node.name} stopped ${facts.when(stall)}`);
  const failing = worst(episodesOf(facts.samples.filter(({ failedWrites }) => failedWrites)));
  if (failing) {
    const text = `Nodes refused or abandoned ${total(failing.parts, ({ failedWrites }) => failedWrites)} of the writes ${facts.when(failing)}`;
    return inChart(failing, nodeSeries(facts.nodes, 'writesPerSecond'), text);
  }
  const limitMs = limitOver(usualCommitMs(facts), SLOW_COMMIT_MS);
  const slow = worst(episodesOf(facts.samples.filter((sample) => (commitMs(sample) ?? 0) >= limitMs)), ({ parts }) =>
    total(parts, commitMs),
  );
  if (!slow) return null;
  const text = `Commits took up to ${duration(highest(slow.parts, commitMs))} ${facts.when(slow)}`;
  return inChart(slow, nodeSeries(facts.nodes, 'commitP99Ms'), text);
}

export const commitMs = (sample: Sample) => sample.commitP99Ms;
export const usualCommitMs = (facts: IndexedFacts) =>
  usual(
    facts.nodes.flatMap(({ samples }) => samples),
    commitMs,
  );

/** Clients waited, and nothing was decided. */
function stalledSamples({ samples }: NodeFacts): Sample[] {
  return samples.filter((sample, at) => {
    const before = samples[at - 1];
    const isWanted =
      sample.failedWrites ||
      (sample.pendingRequests && before?.pendingRequests && !sample.reads) ||
      // Pending requests may be reads that still succeed. The leader's proposals are certainly writes.
      (sample.undecidedSlots && before?.undecidedSlots);
    return isWanted && sample.decidedUpTo === before?.decidedUpTo;
  });
}

function wasDeciding(facts: IndexedFacts, period: Period): boolean {
  return facts.nodes.some(({ samples }) =>
    during(samples, period).some(
      (sample, at, all) => at > 0 && contains(period, sample) && sample.decidedUpTo !== all[at - 1]?.decidedUpTo,
    ),
  );
}

/** The time of a sample's longest pause. The node takes a sample as soon as a long pause is over. */
export const pauseIn = (sample: Sample) => endingAt(sample.atUnixMs, sample.longestPauseMs ?? 0);

/**
 * The times without a majority, because too many nodes were down, frozen, out of disk space or cut off from a quorum.
 */
export function withoutMajority(facts: IndexedFacts): Period[] {
  const out = facts.nodes.flatMap(({ samples, absences }) => {
    const unable = samples.filter(({ hasQuorum, isDiskFull }) => hasQuorum === 0 || isDiskFull === 1);
    return episodesOf(
      [...absences, ...unable, ...samples.map(pauseIn).filter((pause) => lengthOf(pause) >= SHORTEST_STOP_MS)],
      100,
    );
  });
  // Learners and chosen quorum sizes can make the count wrong. Decisions prove that a quorum was there.
  return whenAtLeast(Math.ceil(facts.nodes.length / 2), out).filter(
    (period) =>
      lengthOf(period) > 1.5 * SHORTEST_STOP_MS && !wasDeciding(facts, widened(period, -SHORTEST_STOP_MS / 2)),
  );
}

/** A clause on who led. `troubled`: the nodes that had a problem at that time. null: no leader is known. */
export function leadership(facts: IndexedFacts, period: Period, troubled: ReadonlySet<NodeFacts>): string | null {
  const claims = facts.nodes
    .flatMap((node) => during(node.samples, widened(period, SHORTEST_STOP_MS)))
    .sort((a, b) => (a.leaderBallot ?? 0) - (b.leaderBallot ?? 0));
  const leaders = claims
    .flatMap(({ believedLeader }) => facts.nodes.find(({ memberSlot }) => memberSlot === believedLeader) ?? [])
    .filter((node, at, all) => node !== all[at - 1]);
  const [first, second] = leaders;
  if (first === undefined) return null;
  if (leaders.length > 2) return `the leader changed ${leaders.length - 1} times`;
  if (second !== undefined) return `${second.name} took the lead from ${first.name}`;
  if (troubled.has(first) || troubled.size < facts.nodes.length / 2) return `${first.name} led`;
  return `${first.name} was the leader and had to wait, because it has no majority without ${listed([...troubled].map(({ name }) => name))}`;
}

/** What clients noticed, and who led meanwhile. */
import type { Evidence } from '../../../contract/causes.ts';
import { inChart, nodeSeries } from './cause.ts';
import type { Sample, Scene, SceneNode } from './facts.ts';
import {
  contains,
  during,
  endingAt,
  episodesOf,
  lengthOf,
  overlap,
  type Span,
  whenAtLeast,
  widened,
} from './periods.ts';
import { highest, limitOver, total, usual } from './statistics.ts';
import { duration, listed } from './words.ts';

const SLOW_COMMIT_MS = { atLeast: 50, atMost: 250 };
const SHORTEST_STOP_MS = 1000;

/** The worst thing within the stretch, or within its focus; its text is a clause. null: clients noticed nothing. */
export function effectOf(scene: Scene): Evidence | null {
  const worst = <T extends Span>(spans: readonly T[], weigh: (span: T) => number = lengthOf) =>
    spans.filter((span) => overlap(span, scene.focus ?? scene)).sort((a, b) => weigh(b) - weigh(a))[0];
  const decided = nodeSeries(scene.nodes, 'decidedUpTo');
  const stalls = scene.nodes.flatMap((node) =>
    episodesOf(stalledSamples(node), 100).map((stall) => ({ ...stall, node })),
  );
  const isAllRead = scene.nodes.every(({ problem }) => problem === null);
  const ofAll = stalls.filter(
    (stall) => isAllRead && lengthOf(stall) > 1.5 * SHORTEST_STOP_MS && !wasDeciding(scene, stall),
  );
  const stop = worst(episodesOf([...withoutMajority(scene), ...ofAll], 0));
  if (stop) return inChart(stop, decided, `Writes stopped ${scene.when(stop)}`);
  const stall = worst(stalls);
  if (stall) return inChart(stall, decided, `Writes through ${stall.node.name} stopped ${scene.when(stall)}`);
  const failing = worst(episodesOf(scene.samples.filter(({ failedWrites }) => failedWrites)));
  if (failing) {
    const text = `Nodes refused or abandoned ${total(failing.parts, ({ failedWrites }) => failedWrites)} of the writes ${scene.when(failing)}`;
    return inChart(failing, nodeSeries(scene.nodes, 'writesPerSecond'), text);
  }
  const limitMs = limitOver(usualCommitMs(scene), SLOW_COMMIT_MS);
  const slow = worst(episodesOf(scene.samples.filter((sample) => (commitMs(sample) ?? 0) >= limitMs)), ({ parts }) =>
    total(parts, commitMs),
  );
  if (!slow) return null;
  const text = `Commits took up to ${duration(highest(slow.parts, commitMs))} ${scene.when(slow)}`;
  return inChart(slow, nodeSeries(scene.nodes, 'commitP99Ms'), text);
}

export const commitMs = (sample: Sample) => sample.commitP99Ms;
export const usualCommitMs = (scene: Scene) =>
  usual(
    scene.nodes.flatMap(({ samples }) => samples),
    commitMs,
  );

/** Clients waited, and nothing was decided. */
function stalledSamples({ samples }: SceneNode): Sample[] {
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

function wasDeciding(scene: Scene, span: Span): boolean {
  return scene.nodes.some(({ samples }) =>
    during(samples, span).some(
      (sample, at, all) => at > 0 && contains(span, sample) && sample.decidedUpTo !== all[at - 1]?.decidedUpTo,
    ),
  );
}

/** The time of a sample's longest pause. The node takes a sample as soon as a long pause is over. */
export const pauseIn = (sample: Sample) => endingAt(sample.atUnixMs, sample.longestPauseMs ?? 0);

/**
 * The times without a majority, because too many nodes were down, frozen, out of disk space or cut off from a quorum.
 */
export function withoutMajority(scene: Scene): Span[] {
  const out = scene.nodes.flatMap(({ samples, absences }) => {
    const unable = samples.filter(({ hasQuorum, isDiskFull }) => hasQuorum === 0 || isDiskFull === 1);
    return episodesOf(
      [...absences, ...unable, ...samples.map(pauseIn).filter((pause) => lengthOf(pause) >= SHORTEST_STOP_MS)],
      100,
    );
  });
  // Learners and chosen quorum sizes can make the count wrong. Decisions prove that a quorum was there.
  return whenAtLeast(Math.ceil(scene.nodes.length / 2), out).filter(
    (span) => lengthOf(span) > 1.5 * SHORTEST_STOP_MS && !wasDeciding(scene, widened(span, -SHORTEST_STOP_MS / 2)),
  );
}

/** A clause on who led. `troubled`: the nodes that had a problem at that time. null: no leader is known. */
export function leadership(scene: Scene, span: Span, troubled: ReadonlySet<SceneNode>): string | null {
  const claims = scene.nodes
    .flatMap((node) => during(node.samples, widened(span, SHORTEST_STOP_MS)))
    .sort((a, b) => (a.leaderBallot ?? 0) - (b.leaderBallot ?? 0));
  const leaders = claims
    .flatMap(({ believedLeader }) => scene.nodes.find(({ memberSlot }) => memberSlot === believedLeader) ?? [])
    .filter((node, at, all) => node !== all[at - 1]);
  const [first, second] = leaders;
  if (first === undefined) return null;
  if (leaders.length > 2) return `the leader changed ${leaders.length - 1} times`;
  if (second !== undefined) return `${second.name} took the lead from ${first.name}`;
  if (troubled.has(first) || troubled.size < scene.nodes.length / 2) return `${first.name} led`;
  return `${first.name} was the leader and had to wait, because it has no majority without ${listed([...troubled].map(({ name }) => name))}`;
}

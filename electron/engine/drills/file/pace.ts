/** Limits that follow from a cluster's own timeouts and round trips, such as `write gap: 2 failovers`. */
import {
  DEFAULT_ELECTION_TIMEOUT_MS,
  DEFAULT_HEARTBEAT_MS,
} from '../../../../cluster-node/shared/contract/cluster/node-config.ts';

export interface ClusterTiming {
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
  readonly syncMs: number;
  /** Between nodes. */
  readonly roundTripMs: number;
  /** Between the console, where the clients run, and its farthest host. */
  readonly clientRoundTripMs?: number;
}

export const DEFAULT_CLUSTER_TIMING = {
  heartbeatMs: DEFAULT_HEARTBEAT_MS,
  electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS,
  syncMs: 2,
  roundTripMs: 1,
} satisfies ClusterTiming;

export const DEFAULT_THINK_MS = 120;
/** Drills with a longer budget call less often, because all calls stay in memory until the end. */
const MAX_ROUNDS = 4000;

/** A writer's mean pause between two rounds. */
export const meanThinkTimeMs = (budgetMs: number, wantedMs = DEFAULT_THINK_MS): number =>
  Math.max(wantedMs, budgetMs / MAX_ROUNDS);

/** The longest write gap that so many failovers explain. */
export function allowedWriteGapMs(failovers: number, pace: ClusterTiming, budgetMs: number): number {
  const { electionTimeoutMs, heartbeatMs, roundTripMs, syncMs, clientRoundTripMs = 0 } = pace;
  // The followers detect the leader's absence, inform each other, and wait for a random delay.
  const noticingMs = electionTimeoutMs + 2 * heartbeatMs;
  // The promises, the old leader's open slots and the new write each cost a round trip and a sync on a quorum. Forwarding
  // the write costs one more round trip.
  const electingMs = 4 * roundTripMs + 3 * syncMs;
  // Between two writes, a writer pauses up to twice, each time for up to 1.5 times the mean. It may also have to connect to
  // the next node.
  const writerMs = 3 * meanThinkTimeMs(budgetMs) + 6 * clientRoundTripMs;
  return Math.round(failovers * (noticingMs + electingMs) + writerMs);
}

/**
 * Swarm testing (Groce et al., 2012): each seed draws its own mix of faults, because a mix of everything hides what
 * only shows under a few of them. This file draws what holds for a whole seed; single faults are drawn in
 * fault-schedule.ts.
 */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import { DEFAULT_MAX_UNDECIDED_BYTES } from '../../cluster-node/paxos/interface.ts';
import { drawPace, type Pace } from './pace.ts';

/** The maximum drift between two clocks. */
const MAX_DRIFT_RATIO = 0.02;

export interface Mix {
  readonly memberCount: number;
  readonly delayMsMean: number;
  readonly syncMsMean: number;
  /** Mean gap between proposals at one node. */
  readonly proposeGapMs: number;
  readonly readGapMs: number;
  readonly keys: number;
  readonly maxValueBytes: number;
  readonly maxBatchBytes: number;
  readonly nearMs: number;
  readonly maxUndecidedSlots: number;
  readonly maxUndecidedBytes: number;
  readonly memorySlots: number;
  /** Whether transports tell the cores of broken connections. */
  readonly hintsLinks: boolean;
  /** Each node's clock runs faster or slower by up to this share; 0: all alike. */
  readonly driftRatio: number;
  /** Learners are added and promoted, members are removed, and quorum sizes change. */
  readonly changesMembers: boolean;
  /** Nodes have the product's log over bytes, not a list of records. */
  readonly hasRealLog: boolean;
  readonly safetyMs: number;
  /** A snapshot is taken at this interval of slots; null: never, and logs are never trimmed. */
  readonly snapshotSlots: number | null;
  /** A member that is far behind is offered the snapshot although the log reaches back. */
  readonly offersSnapshots: boolean;
  /** Mean time to fetch one from a peer. */
  readonly fetchMsMean: number;
  /** Nodes tell their cores how slow they are, so that leaders hand over by themselves. */
  readonly tellsHealth: boolean;
  /** How long the leases last on which clients build locks; null: there are none. */
  readonly lockTtlMs: number | null;
  /** null: size takes no time. */
  readonly pace: Pace | null;
  /** Ballots change faster than disks sync: see `drawStorm`. */
  readonly isStorm: boolean;
}

/** What the clients of a seed do besides plain writes and reads. */
export interface Habits {
  /** Some writes at a leader are checked in a reserved slot. */
  readonly reservesSlots: boolean;
  /** Clients give up after this long in the safety phase. */
  readonly patienceMs: number;
  /** Otherwise a leader invites only the members that have forwarded a request. */
  readonly hasWatchers: boolean;
}

export const PLAIN_HABITS: Habits = { reservesSlots: false, patienceMs: 3000, hasWatchers: true };

export function drawHabits(random: Random): Habits {
  return {
    reservesSlots: random.chance(0.25),
    patienceMs: random.chance(0.2) ? random.pick([50, 300]) : 3000,
    hasWatchers: random.chance(0.6),
  };
}

/** Much is written and may stay undecided: then sizes matter. */
const HEAVY = {
  proposeGapMs: 5,
  maxValueBytes: 300,
  maxUndecidedSlots: 4096,
  maxUndecidedBytes: DEFAULT_MAX_UNDECIDED_BYTES,
} as const;

export function drawMix(random: Random): Mix {
  const first = {
    memberCount: random.pick([1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 7]),
    delayMsMean: random.pick([0.2, 1, 5, 30]),
    syncMsMean: random.pick([0.1, 1, 10, 60]),
    proposeGapMs: random.pick([5, 20, 100]),
    readGapMs: random.pick([5, 20, 100, 1000]),
    keys: random.pick([1, 3]),
    maxValueBytes: random.pick([0, 40, 300]),
    maxBatchBytes: random.pick([64, 1024, 65536]),
    maxUndecidedSlots: random.pick([4, 64, 4096]),
    memorySlots: random.pick([2, 20, 4096]),
    hintsLinks: random.chance(0.5),
    driftRatio: random.pick([0, 0, 0.005, MAX_DRIFT_RATIO]),
  };
  // These draws decide nothing. Without them, the seeds that tests name would tell other histories.
  if (random.chance(0.4)) random.next();
  const mix = {
    ...first,
    changesMembers: random.chance(0.4),
    hasRealLog: random.chance(0.4),
    safetyMs: random.between(800, 5000),
    snapshotSlots: random.pick([null, null, 20, 60, 200]),
    fetchMsMean: random.pick([5, 50, 500]),
    tellsHealth: random.chance(0.5),
    maxUndecidedBytes: random.pick([200, 2000, DEFAULT_MAX_UNDECIDED_BYTES]),
    lockTtlMs: random.pick([null, null, null, null, 300, 1200]),
  };
  const pace = drawPace(random, mix.maxBatchBytes);
  const load = pace !== null && random.chance(0.3) ? HEAVY : {};
  // Not drawn either, for the same reason.
  const nearMs = mix.fetchMsMean === 50 ? 10 : 0;
  return { ...mix, ...load, pace, offersSnapshots: random.chance(0.4), nearMs, isStorm: false };
}

/**
 * An election storm: a short history in which ballots change while syncs are under way, nodes restart within one
 * campaign, and a page or batch holds only a few entries. Other mixes spend most of their time under a stable leader.
 */
export function drawStorm(random: Random): Mix {
  return {
    ...drawMix(random),
    isStorm: true,
    memberCount: random.pick([3, 3, 3, 5]),
    delayMsMean: random.pick([0.2, 1, 5]),
    syncMsMean: random.pick([1, 5, 15, 30]),
    proposeGapMs: random.pick([20, 60]),
    readGapMs: random.pick([20, 100]),
    maxValueBytes: random.pick([0, 40]),
    maxBatchBytes: random.pick([16, 64, 256, 2048]),
    safetyMs: random.between(1000, 2500),
    lockTtlMs: null,
    pace: null,
  };
}

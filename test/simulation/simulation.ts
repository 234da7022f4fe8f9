/**
 * One seed, one history. First the safety phase: clients, and the faults that the seed draws, while the checker watches
 * every step. Then the liveness phase: a quorum-connected core stabilizes, the rest of the world stays broken as it is,
 * and every request received by the core must end in bounded virtual time. Finally everything heals, and all nodes must
 * catch up. Even seeds are election storms (swarm.ts).
 *
 * Negative controls break one rule of `rules.ts` each, and must be caught within 2,000 seeds. Every rule has a control.
 * Some rules guard against races that random runs rarely reach, so `--races` plays scripted stories under the same
 * checkers. The node's own assertions are ignored during a control, so the simulator's checkers must find the bug
 * independently.
 */
import { setInvariantHandler, InvariantError } from '../../cluster-node/shared/basics/invariant.ts';
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { MemberSlot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import { type Configuration, votersOf } from '../../cluster-node/shared/contract/cluster/configuration.ts';
import { VirtualTimeScheduler } from '../../cluster-node/programs/simulator/scheduler.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import { assertLinearizableHistory } from '../../electron/simulator/history.ts';
import { CORRECT, type Control } from './controls.ts';
import { drawSchedule, type FaultEvent } from './fault-schedule.ts';
import { Faults } from './faults.ts';
import { kindOfChange } from './membership-changes.ts';
import { ELECTION_TIMEOUT_MS, HEARTBEAT_MS, SeededNode } from './node.ts';
import { sizesMs } from './pace.ts';
import { drawHabits, drawMix, drawStorm, type Mix } from './swarm.ts';
import { SeededWorld } from './world.ts';

/** docs/internals/protocol.md explains this bound. */
const LIVENESS_BOUND_MS = 4 * ELECTION_TIMEOUT_MS;
/** A node far behind may need a round trip and a disk read for each slot when pages are small. */
const CATCH_UP_MS_PER_SLOT = 5;
/** A node that is far behind needs some time with small pages; it only has to finish eventually. */
const LEVEL_BOUND_MS = 60 * ELECTION_TIMEOUT_MS;

const SEEDS_PER_MIXED_RELEASES = 7;
const SEEDS_PER_MIXED_PEER_RELEASES = 5;
const OLD_PEER_RATIO = 0.35;
const SEED_STREAM = 0;
const FAULT_STREAM = 2;
const CLIENT_STREAM = 3;
const HABIT_STREAM = 4;

export interface Outcome {
  readonly seed: number;
  readonly violation: { readonly invariant: string; readonly detail: string; readonly atMs: number } | null;
  readonly traceHash: string;
  /** Events taken from the heap. */
  readonly events: number;
  readonly virtualMs: number;
  readonly acknowledged: number;
  readonly readsAnswered: number;
  readonly faults: Readonly<Record<string, number>>;
}

export interface SimulationOptions {
  /** A planted bug. The node's own assertions are then ignored, so that the checkers must find it. */
  readonly control?: Control;
  /** The node's assertions stay on under a control. */
  readonly keepsAssertions?: boolean;
  /** Which of the seed's faults happen; all when left out. */
  readonly only?: readonly number[] | null;
  /** Receives descriptions of protocol events and faults. */
  readonly listener?: ((line: string) => void) | null;
  /** Keeps the history of a seed that was pinned without election storms, hints, habits, invitations and polls (see SeededWorld). */
  readonly isPlain?: boolean;
}

/** The faults that a seed draws, ascending in time. */
export function faultsOf(seed: number): FaultEvent[] {
  return new Simulation(seed, {}).faults;
}

export function simulate(seed: number, options: SimulationOptions = {}): Outcome {
  if ((options.control ?? CORRECT) === CORRECT || options.keepsAssertions) return new Simulation(seed, options).run();
  const previous = setInvariantHandler(() => undefined);
  try {
    return new Simulation(seed, options).run();
  } finally {
    setInvariantHandler(previous);
  }
}

class Simulation {
  readonly faults: FaultEvent[];
  readonly #seed: number;
  readonly #mix: Mix;
  readonly #world: SeededWorld;
  readonly #chance: Random;
  readonly #nodes: Map<MemberSlot, SeededNode>;
  /** The most that a node has added to its timeouts since the faults ended, because of the delays before. */
  #extraPatienceMs = 0;

  constructor(seed: number, { control = CORRECT, only = null, listener = null, isPlain = false }: SimulationOptions) {
    this.#seed = seed;
    const draw = seed % 2 === 0 && !isPlain ? drawStorm : drawMix;
    this.#mix = draw(new VirtualTimeScheduler(seed).stream(SEED_STREAM));
    this.#world = new SeededWorld(seed, this.#mix, control);
    this.#world.trace.listener = listener;
    this.#world.hasHints = !isPlain;
    if (!isPlain) this.#world.habits = drawHabits(this.#world.stream(HABIT_STREAM));
    if (seed % SEEDS_PER_MIXED_RELEASES === 0) this.#world.mixReleases();
    if (seed % SEEDS_PER_MIXED_PEER_RELEASES === 0) this.#world.oldPeerRatio = OLD_PEER_RATIO;
    if (isPlain) this.#world.oldPeerRatio = 1;
    this.#chance = this.#world.stream(CLIENT_STREAM);
    const { members } = this.#world.firstConfiguration;
    this.#nodes = new Map(members.map(({ memberSlot }) => [memberSlot, new SeededNode(this.#world, memberSlot)]));
    const drawn = drawSchedule(this.#world.stream(FAULT_STREAM), this.#mix);
    this.faults = only === null ? drawn : only.flatMap((index) => drawn[index] ?? []);
  }

  run(): Outcome {
    const world = this.#world;
    let violation: Outcome['violation'] = null;
    try {
      this.#runSafetyPhase();
      this.#runLivenessPhase();
      assertLinearizableHistory(world.history);
    } catch (error) {
      // An assertion of the core that fails is a finding like any other.
      const invariant =
        error instanceof Violation || error instanceof InvariantError ? error.invariant : 'no exception';
      const detail = error instanceof Error ? error.message : String(error);
      violation = { invariant, detail, atMs: world.nowMs };
      world.tell(() => `violation: ${detail}`);
    }
    const nodes = [...this.#nodes.values()];
    return {
      seed: this.#seed,
      violation,
      traceHash: world.trace.hash,
      events: world.events,
      virtualMs: world.nowMs,
      acknowledged: sum(nodes, (node) => node.clients.acknowledged),
      readsAnswered: sum(nodes, (node) => node.clients.readsAnswered),
      faults: world.faults,
    };
  }

  #runSafetyPhase(): void {
    for (const node of this.#nodes.values()) this.#begin(node);
    this.#world.checker.votes.onConfiguration = (next, previous) => this.#onConfiguration(next, previous);
    new Faults(this.#world, this.#nodes).schedule(this.faults);
    this.#world.runUntil(this.#mix.safetyMs, () => false);
  }

  #begin(node: SeededNode): void {
    const { keys, maxValueBytes, proposeGapMs, readGapMs } = this.#mix;
    const chance = this.#chance;
    node.start();
    this.#again(proposeGapMs, () => node.write(chance.integer(1, keys), chance.integer(0, maxValueBytes)));
    this.#again(readGapMs, () => node.read(chance.integer(1, keys)));
  }

  /** A configuration is chosen: a new member starts. */
  #onConfiguration(next: Configuration, previous: Configuration): void {
    this.#world.count(kindOfChange(next, previous));
    // The change may have been in flight when the faults stopped, and the stable nodes need not be a quorum of it.
    if (this.#world.isCalm) this.#world.after(0, () => this.#healAll());
    for (const { memberSlot } of next.members) {
      if (this.#nodes.has(memberSlot)) continue;
      const node = new SeededNode(this.#world, memberSlot);
      this.#nodes.set(memberSlot, node);
      this.#world.after(0, () => this.#begin(node));
    }
  }

  #again(gapMs: number, act: () => void): void {
    this.#world.after(this.#chance.gap(gapMs), () => {
      if (this.#world.isCalm) return;
      act();
      this.#again(gapMs, act);
    });
  }

  #runLivenessPhase(): void {
    const world = this.#world;
    const nodes = [...this.#nodes.values()].filter(({ hasLostDisk }) => !hasLostDisk);
    const core = this.#drawCore(nodes);
    world.calmSinceMs = world.nowMs;
    world.tell(() => `calm: core ${core.map((node) => node.member).join(' ')}`);
    world.network.freeze();
    for (const from of core) for (const to of core) world.network.heal(from.member, to.member);
    for (const node of core) {
      node.calm();
      if (!node.isUp) node.start();
      node.write(1, 0);
      node.read(1);
    }
    // A newly added member may not know yet that it is one; until then it has no leader.
    const aware = core.filter(knowsItself);
    const boundMs = LIVENESS_BOUND_MS + this.#sizesMs(core);
    this.#expectWithin(boundMs, 'every request ends', () =>
      core.every((node) => node.clients.waitingCount === 0 || !this.#isMember(node)),
    );
    const isGivenBack = aware.some((node) => node.clients.refusedInCalm > 0 && this.#isMember(node));
    // After delays, or when size takes time, an election may be slow too, and requests do not wait for ever.
    if (isGivenBack && (this.#mix.pace !== null || this.#extraPatienceMs > 0)) this.#expectLeader(aware, boundMs);
    else if (isGivenBack) throw new Violation('liveness', 'a request was given back: no leader');
    this.#healAll();
    const levelMs = LEVEL_BOUND_MS + this.#sizesMs(nodes);
    this.#expectWithin(levelMs, 'all nodes level', () => areLevel(nodes.filter((node) => this.#isMember(node))));
    // Nodes that have caught up may still have a backlog of undecided values, and full links.
    const members = nodes.filter((node) => this.#isMember(node));
    this.#expectLeader(members, LIVENESS_BOUND_MS + this.#sizesMs(members));
    this.#expectWithin(levelMs, 'one leader, and no request left in a core', () => {
      const statuses = members.filter((node) => this.#isMember(node)).map((node) => node.status());
      const leaders = [...this.#nodes.values()].filter(
        (node) => this.#isMember(node) && node.status()?.role === 'leader',
      );
      return leaders.length === 1 && statuses.every((status) => status?.pendingRequests === 0);
    });
  }

  /** Somebody leads, and a write through each of them succeeds; one that is refused meanwhile is sent again. */
  #expectLeader(nodes: readonly SeededNode[], boundMs: number): void {
    const owed = new Map(nodes.map((node) => [node, node.clients.acknowledged + 1]));
    this.#expectWithin(boundMs, 'a leader, and a write through each node', () => {
      for (const [node, count] of owed) {
        if (node.clients.acknowledged >= count || !this.#isMember(node)) owed.delete(node);
        else if (node.clients.waitingCount === 0) node.write(1, 0);
      }
      // One outside of the core may lead it.
      return owed.size === 0 && [...this.#nodes.values()].some((node) => node.status()?.role === 'leader');
    });
  }

  #healAll(): void {
    this.#world.network.healAll();
    for (const node of this.#nodes.values()) {
      node.calm();
      node.start();
    }
  }

  /** A removed one need not answer its clients, and need not learn that it is removed. */
  #isMember(node: SeededNode): boolean {
    return this.#world.checker.votes.configuration.members.some(({ memberSlot }) => memberSlot === node.member);
  }

  /**
   * Members that can make progress by themselves. Repairing a disk's loss may need all the others, and so may a
   * configuration that not everyone knows of.
   */
  #drawCore(nodes: readonly SeededNode[]): readonly SeededNode[] {
    const { configuration } = this.#world.checker.votes;
    const voters = votersOf(configuration);
    const { phase1, phase2 } = configuration.quorumSizes ?? majorities(voters.length);
    const isVoter = (node: SeededNode) => voters.includes(node.member);
    const shuffled = this.#chance.shuffled(nodes.filter(isVoter));
    const size = this.#chance.integer(Math.min(Math.max(phase1, phase2), shuffled.length), shuffled.length);
    const isDivided = nodes.some((node) => node.status()?.configuration.configId !== configuration.configId);
    const isRotten = nodes.some(({ disk }) => disk.damagedSlots.size > 0);
    const hasGap = nodes.some(({ replica }) => replica.hasGap);
    return isRotten || hasGap || (this.#mix.changesMembers && isDivided) ? nodes : shuffled.slice(0, size);
  }

  #expectWithin(boundMs: number, what: string, isDone: () => boolean): void {
    const world = this.#world;
    for (const beganMs = world.nowMs; world.nowMs < beganMs + boundMs + 2 * this.#extraPatienceMs;) {
      for (const node of this.#nodes.values())
        this.#extraPatienceMs = Math.max(this.#extraPatienceMs, node.extraPatienceMs);
      if (world.runUntil(world.nowMs + HEARTBEAT_MS, isDone)) return;
    }
    for (const node of this.#nodes.values()) this.#world.tell(() => describe(node));
    throw new Violation('liveness', `not within ${Math.round(boundMs)} ms of virtual time: ${what}`);
  }

  /** The time that they may need for the data that they have to learn. */
  #sizesMs(core: readonly SeededNode[]): number {
    const slots = this.#lagSlots(core);
    return slots * CATCH_UP_MS_PER_SLOT + sizesMs(this.#mix.pace, { slots, valueBytes: this.#mix.maxValueBytes });
  }

  /** How many slots the slowest node of the core may have to learn: what is decided anywhere, and what is about to be. */
  #lagSlots(core: readonly SeededNode[]): number {
    // A node outside the core may lead.
    const waiting = sum([...this.#nodes.values()], (node) => node.clients.waitingCount);
    const { votes, openWriteCount } = this.#world.checker;
    // A leader's queue also holds writes whose clients have gone. The clients' count limits it, so that a bug which
    // inflates the queue buys no time. That count includes lost writes, so a node's shorter queue counts instead.
    const reported = [...this.#nodes.values()].map((node) => node.decidedUpTo + (node.status()?.undecidedSlots ?? 0));
    const queueEnd = Math.min(votes.lastAccepted + openWriteCount, Math.max(...reported));
    const end = Math.max(votes.lastAccepted + waiting, queueEnd);
    return end - Math.min(...core.map((node) => node.decidedUpTo));
  }
}

function describe(node: SeededNode): string {
  const { role = 'down', promised, decidedUpTo, acceptedUpTo, undecidedSlots } = node.status() ?? {};
  const waiting = node.clients.waitingCount;
  return `${node.member}: ${JSON.stringify({ role, promised, decidedUpTo, acceptedUpTo, undecidedSlots, waiting })}`;
}

/** Whether it is a member as far as it knows. */
function knowsItself(node: SeededNode): boolean {
  return node.status()?.configuration.members.some(({ memberSlot }) => memberSlot === node.member) === true;
}

/** Leases that nobody renews must have expired, too. */
function areLevel(nodes: readonly SeededNode[]): boolean {
  const first = nodes[0]?.machine.appliedUpTo;
  return nodes.every(
    ({ machine, decidedUpTo }) =>
      machine.appliedUpTo === first && decidedUpTo === first && machine.locks.leases.size === 0,
  );
}

function majorities(voters: number): { readonly phase1: number; readonly phase2: number } {
  const size = Math.floor(voters / 2) + 1;
  return { phase1: size, phase2: size };
}

function sum(nodes: readonly SeededNode[], of: (node: SeededNode) => number): number {
  return nodes.reduce((total, node) => total + of(node), 0);
}

/** Performs a drill's actions in the simulated world. Virtual time passes only in `waitUntil`. */
import type { ConfigurationChange } from '../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import { exampleMember } from '../../cluster-node/programs/simulator/example-member.ts';
import type { Action } from '../contract/changes/actions.ts';
import type { AbortCondition } from '../engine/drills/file/aborts.ts';
import type { Drill } from '../engine/drills/file/drill-file.ts';
import {
  type DrillEvent,
  type DrilledCluster,
  type DrillAction,
  type DrillActionOf,
  NO_WRITES_THRESHOLD_MS,
  DRILL_STEP_RETRY_TIMEOUT_MS,
} from '../engine/drills/file/actions.ts';
import { equivalentFaultFor } from '../engine/drills/file/custom-fault.ts';
import { Ended } from '../engine/drills/file/verdict.ts';
import type { SimulatedCluster } from './cluster.ts';
import { SimulatedFaults, canSimulateFault } from './held-faults.ts';
import { SimulatedWriters } from './writers.ts';

const ASK_AGAIN_MS = 500;
/** A real step takes at least one SSH round trip. In the simulator, this delay lets each step take effect before the next. */
const ACTING_MS = 100;

export class DrillPlayer {
  readonly faults: SimulatedFaults;
  readonly writers: SimulatedWriters;
  readonly #cluster: SimulatedCluster;
  readonly #valueBytes: number;
  #aborts: readonly AbortCondition[];
  #ballotBefore: number;

  constructor(cluster: SimulatedCluster, { aborts, thinkMs, load }: Drill) {
    this.#valueBytes = load?.valueBytes ?? 0;
    this.#cluster = cluster;
    this.#aborts = aborts;
    this.#ballotBefore = cluster.ballot;
    this.faults = new SimulatedFaults(cluster);
    this.writers = new SimulatedWriters(cluster, this.faults, thinkMs);
  }

  get drilled(): DrilledCluster {
    return this.#cluster.drilled(this.faults.isPaused);
  }

  /** Returns false if the time ran out. Throws Ended when an abort condition is met. */
  waitUntil(holds: () => boolean, withinMs = Number.POSITIVE_INFINITY): boolean {
    const cluster = this.#cluster;
    const endMs = cluster.world.nowMs + withinMs;
    while (!holds()) {
      if (cluster.world.nowMs >= endMs) return false;
      this.faults.renew();
      this.writers.advance();
      cluster.advance();
      const answering = cluster.members.filter(({ isUp, member }) => isUp && !this.faults.isPaused(member));
      const nodesDown = cluster.configuration.members.length - answering.length;
      const vitals = { ...this.writers.log.vitals, leaderChanges: cluster.leaderChanges, nodesDown };
      const met = this.#aborts.find((condition) => condition.isMet(vitals));
      if (met) throw new Ended('aborted', met.text);
    }
    return true;
  }

  /** Ends all faults. Returns true if the cluster recovers in time. */
  recover(withinMs: number): boolean {
    this.#aborts = [];
    this.faults.healAll();
    return this.waitUntil(this.#watch('healthy'), withinMs) && this.waitUntil(this.#watch('writes'), withinMs);
  }

  /** Returns the action's outcome. null: the simulator cannot perform it. */
  make(move: DrillAction): string | null {
    const { world } = this.#cluster;
    const beganMs = world.nowMs;
    switch (move.kind) {
      case 'wait':
        this.#pass(move.ms);
        return `waited ${formatDuration(move.ms)}`;
      case 'until':
        if (move.event === 'new lock holder') return null;
        this.waitUntil(this.#watch(move.event));
        return `seen after ${formatDuration(world.nowMs - beganMs)}`;
      case 'heal':
        this.faults.healAll();
        this.#pass(ACTING_MS);
        return 'healed';
      case 'act':
      case 'members':
        this.#ballotBefore = this.#cluster.ballot;
        return move.kind === 'act' ? this.#act(move.action) : this.#changeMembers(move);
      case 'command': {
        const action = equivalentFaultFor(move);
        return action && this.make({ kind: 'act', action });
      }
      case 'pauseClient':
        return null;
    }
  }

  #pass(ms: number): void {
    this.waitUntil(() => false, ms);
  }

  #watch(event: Exclude<DrillEvent, 'new lock holder'>): () => boolean {
    const cluster = this.#cluster;
    const { log } = this.writers;
    const sinceMs = log.elapsedMs;
    const isLevel = this.#watchCatchUp();
    const events = {
      writes: () => log.hasWrittenSince(sinceMs),
      'no writes': () => log.gapMs >= NO_WRITES_THRESHOLD_MS,
      'new leader': () => cluster.ballot > this.#ballotBefore,
      healthy: () => this.faults.isEmpty && cluster.members.every(({ member }) => isLevel(member)),
    };
    return events[event];
  }

  /** Returns a predicate: has a member applied past the highest slot that any member had decided at the time of this call? */
  #watchCatchUp(): (member: number) => boolean {
    const { members, nodes } = this.#cluster;
    const head = Math.max(...members.map(({ decidedUpTo }) => decidedUpTo));
    return (member) => (nodes.get(member)?.status()?.appliedUpTo ?? 0) > head;
  }

  #act(action: Action): string | null {
    const cluster = this.#cluster;
    if ('ttlMs' in action) {
      if (!canSimulateFault(action, this.#valueBytes)) return null;
      const title = this.faults.inject(action);
      this.#pass(ACTING_MS);
      return `injected for ${formatDuration(action.ttlMs)}: ${title}`;
    }
    if (action.kind === 'failover') return this.#handOver(cluster.slotOf(action.target));
    if (action.kind !== 'nodeRestart') return null;
    const member = cluster.slotOf(action.nodeId);
    this.#handOverFrom(member);
    this.#act({ kind: 'stop', clusterId: action.clusterId, nodeIds: [action.nodeId], ttlMs: ACTING_MS });
    const isLevel = this.#watchCatchUp();
    this.waitUntil(() => isLevel(member));
    return `${cluster.nameOf(member)} has restarted`;
  }

  #handOver(target: number): string {
    const cluster = this.#cluster;
    this.#insist(
      'the leadership transfer',
      () => cluster.leader?.transfer(target),
      () => cluster.leader?.member === target,
    );
    return `${cluster.nameOf(target)} is the leader`;
  }

  #handOverFrom(member: number): void {
    const { leader, members } = this.#cluster;
    const [heir] = members.filter((one) => one.isUp && one !== leader).sort((a, b) => b.decidedUpTo - a.decidedUpTo);
    if (leader?.member === member && heir) this.#handOver(heir.member);
  }

  #changeMembers({ leaves, comesOn }: DrillActionOf<'members'>): string {
    const cluster = this.#cluster;
    const { memberSlot, ...member } = exampleMember(cluster.configuration.nextMemberSlot);
    if (leaves !== null) {
      this.#handOverFrom(leaves.memberSlot);
      this.#reconfigure({ kind: 'remove', memberSlot: leaves.memberSlot });
    }
    if (comesOn !== null) {
      this.#reconfigure({ kind: 'addLearner', member });
      cluster.place(memberSlot, comesOn);
      cluster.add(memberSlot);
      const isLevel = this.#watchCatchUp();
      this.waitUntil(() => isLevel(memberSlot));
      this.#reconfigure({ kind: 'promote', memberSlot });
    }
    return `the members are ${this.drilled.nodes.map(({ name }) => name).join(', ')}`;
  }

  #reconfigure(change: ConfigurationChange): void {
    const cluster = this.#cluster;
    const { configId } = cluster.configuration;
    this.#insist(
      'the membership change',
      () => cluster.leader?.reconfigure(change),
      () => cluster.configuration.configId > configId,
    );
  }

  #insist(what: string, ask: () => void, isDone: () => boolean): void {
    for (let waitedMs = 0; !isDone(); waitedMs += ASK_AGAIN_MS) {
      if (waitedMs > DRILL_STEP_RETRY_TIMEOUT_MS) throw new Ended('notInjected', `no leader carried out ${what}`);
      ask();
      this.waitUntil(isDone, ASK_AGAIN_MS);
    }
  }
}

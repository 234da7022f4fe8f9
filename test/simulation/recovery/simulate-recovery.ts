/**
 * One seed, one recovery. A cluster works under crashes and partitions. Then some hosts are lost: dead, or only cut off
 * and still serving. The others are recovered with the product's plan. Afterwards former members restart, links come
 * and go, and the console reaches their hosts, all at random, while clients write through every node that runs.
 */
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import type { MemberSlot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import { generationIdOf, nextGeneration } from '../../../cluster-node/shared/contract/cluster/generation.ts';
import type { PeerMessage } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import { planSalvage } from '../../../electron/engine/changes/generations/data-folders/pure/salvage-plan.ts';
import { CORRECT_RECOVERY, type RecoveryControl } from './controls.ts';
import { SimulatedGeneration } from './generation.ts';
import { judgeAccount } from './judge-account.ts';
import { GenerationNode, type NodeWorld } from './node.ts';

const clusterId = 'c-00000000';
/** As in the product: a node tries to connect to each peer at least this often. */
const HELLO_MS = 1000;
/** A write takes less than this, and an election more. */
const WRITE_MS = 80;
const BEFORE_MS = 3000;
const AFTER_MS = 6000;
const SERVES_WITHIN_MS = 5000;

export interface RecoveryOutcome {
  readonly seed: number;
  readonly violation: { readonly invariant: string; readonly detail: string } | null;
  /** How often each thing happened that the checks are about. */
  readonly seen: Readonly<Record<Seen, number>>;
}

type Seen = 'complete' | 'acceptedKept' | 'servedBeside' | 'stoodDown' | 'stoppedByConsole';

export function simulateRecovery(seed: number, control = CORRECT_RECOVERY): RecoveryOutcome {
  const simulation = new RecoverySimulation(seed, control);
  try {
    simulation.run({ overrulesLeader: seed % 2 === 1 });
    return { seed, violation: null, seen: simulation.seen };
  } catch (error) {
    const invariant = error instanceof Violation ? error.invariant : 'assertion of the core';
    return { seed, violation: { invariant, detail: (error as Error).message }, seen: simulation.seen };
  }
}

class RecoverySimulation implements NodeWorld {
  readonly seen = { complete: 0, acceptedKept: 0, servedBeside: 0, stoodDown: 0, stoppedByConsole: 0 };
  readonly time: VirtualTimeScheduler;
  readonly #control: RecoveryControl;
  readonly #random: Random;
  readonly #first: SimulatedGeneration;
  /** Keyed by member slot: the node that has that host's ports now. */
  readonly #nodes = new Map<MemberSlot, GenerationNode>();
  /** Keyed by member slot: hosts of the same side reach each other. */
  readonly #sides = new Map<MemberSlot, number>();
  readonly #arrivalsMs = new Map<string, number>();
  /** Former members that know of the recovery, or that the console has stopped. */
  readonly #told = new Set<GenerationNode>();
  #former: readonly GenerationNode[] = [];
  #writes = 0;

  constructor(seed: number, control: RecoveryControl) {
    this.time = new VirtualTimeScheduler(seed);
    this.#control = control;
    this.#random = this.time.stream(0);
    const members = Array.from({ length: this.#random.pick([3, 3, 5]) }, (_, at) => at + 1);
    this.#first = new SimulatedGeneration(generationIdOf({ clusterId }), members, 0);
    for (const member of members) this.#add(member, this.#first).isEarlierRelease = this.#random.chance(0.3);
  }

  run({ overrulesLeader }: { overrulesLeader: boolean }): void {
    const random = this.#random;
    this.#every(10, () => random.pick(this.#all).write(++this.#writes));
    this.#every(HELLO_MS / 2, () => this.#greet());
    this.#withFaults(random.between(BEFORE_MS / 2, BEFORE_MS), () => this.#upset(this.#all));
    if (overrulesLeader) this.#overruleLeader();
    const survivors = random.shuffled(this.#all).slice(random.integer(1, this.#all.length - 1));
    this.#former = this.#all.filter((node) => !survivors.includes(node));
    for (const node of this.#all) this.#sides.set(node.member, survivors.includes(node) ? 0 : 1);
    for (const node of this.#former) if (random.chance(0.5)) node.crash();
    this.#wait(random.chance(0.5) ? 0 : random.gap(300));
    const next = this.#recover(survivors);
    this.#withFaults(AFTER_MS, () => (random.chance(0.1) ? this.#reachOne() : this.#upset(this.#former)));
    this.#sides.clear();
    for (const node of this.#all) node.start();
    const before = next.acknowledged.length;
    if (!this.time.runUntil(this.time.nowMs + SERVES_WITHIN_MS, () => next.acknowledged.length > before))
      throw new Violation('the recovered cluster serves', 'no write was acknowledged');
  }

  get #all(): GenerationNode[] {
    return [...this.#nodes.values()];
  }

  #add(member: MemberSlot, generation: SimulatedGeneration): GenerationNode {
    const node = new GenerationNode(this, member, generation);
    this.#nodes.set(member, node);
    node.start();
    return node;
  }

  /** Cuts nodes off in turn until one was the leader. Ends when another ballot has just chosen a value for its open slot. */
  #overruleLeader(): void {
    const untilWrite = () => {
      const [before, startMs] = [this.#first.acknowledged.length, this.time.nowMs];
      this.time.runUntil(startMs + SERVES_WITHIN_MS, () => this.#first.acknowledged.length > before);
      return this.time.nowMs - startMs;
    };
    for (const node of this.#all) node.start();
    for (const node of this.#all) {
      this.#sides.clear();
      this.#wait(HELLO_MS);
      this.#sides.set(node.member, 1);
      node.write(++this.#writes);
      this.#wait(WRITE_MS);
      if (untilWrite() > WRITE_MS) return;
    }
  }

  #recover(survivors: readonly GenerationNode[]): SimulatedGeneration {
    for (const node of survivors) node.crash();
    const disks = survivors.map((node) => ({
      node,
      memberSlot: node.member,
      survey: this.#control.survey(node.survey()),
    }));
    const plan = planSalvage(disks, this.#first.configuration);
    judgeAccount(plan, this.#first);
    this.seen.complete += Number(plan.isComplete);
    this.seen.acceptedKept += Number(plan.upTo > plan.chosenUpTo);
    const generation = nextGeneration({}, this.#first.configuration.members, this.time.nowMs);
    const members = survivors.map(({ member }) => member);
    const next = new SimulatedGeneration(generationIdOf({ clusterId, generation }), members, plan.upTo);
    for (const member of members) this.#add(member, next);
    return next;
  }

  /** Crashes or starts one of these nodes, or divides the network anew. */
  #upset(nodes: readonly GenerationNode[]): void {
    const random = this.#random;
    if (random.chance(0.4)) {
      for (const { member } of this.#all) this.#sides.set(member, random.chance(0.35) ? 1 : 0);
      return;
    }
    const node = random.pick(nodes);
    if (node.isUp && random.chance(0.4)) node.crash();
    else for (const one of nodes) one.start();
  }

  #reachOne(): void {
    const node = this.#random.pick(this.#former);
    node.crash();
    node.isKeptDown ||= this.#control.keepsDown || !node.isEarlierRelease;
    this.#told.add(node);
    this.seen.stoppedByConsole += 1;
  }

  /** Each node connects to the members that it knows, and both ends see the other's hello. */
  #greet(): void {
    for (const node of this.#all)
      for (const { memberSlot } of node.generation.configuration.members) {
        const peer = this.#nodes.get(memberSlot);
        if (peer === undefined || !peer.isUp || !node.isUp || !this.#reaches(node, peer)) continue;
        this.#meet(node, peer);
        this.#meet(peer, node);
      }
  }

  #meet(node: GenerationNode, peer: GenerationNode): void {
    if (node.isEarlierRelease) return;
    if (node.generation === this.#first && peer.generation !== this.#first) this.#told.add(node);
    if (!this.#control.standsDown(peer.generation.id, node.generation.id)) return;
    node.crash();
    node.isKeptDown ||= this.#control.staysDown;
    this.seen.stoodDown += 1;
  }

  #reaches(one: GenerationNode, other: GenerationNode): boolean {
    return (this.#sides.get(one.member) ?? 0) === (this.#sides.get(other.member) ?? 0);
  }

  send(from: GenerationNode, to: MemberSlot, message: PeerMessage): void {
    const link = `${from.member}-${to}`;
    const arrivalMs = Math.max(this.time.nowMs + this.#random.gap(2), this.#arrivalsMs.get(link) ?? 0);
    this.#arrivalsMs.set(link, arrivalMs);
    this.time.after(arrivalMs - this.time.nowMs, () => {
      const peer = this.#nodes.get(to);
      if (peer && this.#reaches(from, peer) && this.#control.admits(from.generation.id, peer.generation.id))
        peer.receive(from.member, message);
    });
  }

  onAcknowledged(node: GenerationNode): void {
    if (this.#told.has(node))
      throw new Violation('a former member that was told never serves', `member ${node.member}`);
    const isRecovered = this.#all.some(({ generation }) => generation !== this.#first);
    if (isRecovered && node.generation === this.#first) this.seen.servedBeside += 1;
  }

  #every(meanMs: number, act: () => void): void {
    this.time.after(this.#random.gap(meanMs), () => {
      act();
      this.#every(meanMs, act);
    });
  }

  #withFaults(forMs: number, fault: () => void): void {
    for (const endMs = this.time.nowMs + forMs; this.time.nowMs < endMs; fault()) this.#wait(this.#random.gap(300));
  }

  #wait(ms: number): void {
    this.time.runUntil(this.time.nowMs + ms, () => false);
  }
}

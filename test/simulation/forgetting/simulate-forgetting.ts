/**
 * One seed of a disk that forgets. A minority is away while the rest write. Then the disk of one of the rest loses its
 * last records, and the nodes that still have them are away while the others go on, or stay idle. At last all meet again.
 * In a quarter of the seeds the disk is honest, and nobody may raise an alarm.
 */
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import { firstConfiguration, majorityOf } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import { exampleMember } from '../../../cluster-node/programs/simulator/example-member.ts';
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import type { StoryOutcome } from '../stories.ts';
import { Checker } from './checker.ts';
import { CORRECT_COMPARISON, type ForgettingControl } from './controls.ts';
import { Network } from './network.ts';
import { ComparedNode } from './node.ts';

const STEP_MS = 20;
const REST_MS = 4500;

export function simulateForgetting(seed: number, control: ForgettingControl = CORRECT_COMPARISON): StoryOutcome {
  const story = new Story(seed, control);
  try {
    story.play();
    return { seed, seen: story.seen, violation: null };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { seed, seen: story.seen, violation: { invariant: error.invariant, detail: error.message } };
  }
}

class Story {
  readonly seen = {
    honest: 0,
    diskNamed: 0,
    odd: 0,
    oddAhead: 0,
    oddBehind: 0,
    oddWasLeader: 0,
    split: 0,
    contradicted: 0,
  };
  readonly #time: VirtualTimeScheduler;
  readonly #random: Random;
  readonly #network: Network;
  readonly #nodes: ComparedNode[];
  readonly #checker: Checker;
  /** For a node whose disk forgot, the nodes that had relied on what it forgot. */
  readonly #witnesses = new Map<ComparedNode, Set<ComparedNode>>();
  /** They have accepted a value that another node's decided log contradicts. */
  readonly #contradicted = new Set<ComparedNode>();

  constructor(seed: number, control: ForgettingControl) {
    const time = new VirtualTimeScheduler(seed);
    this.#time = time;
    this.#random = time.stream(0);
    const network = new Network(time, control);
    this.#network = network;
    const members = Array.from({ length: this.#random.pick([3, 3, 5]) }, (_, at) => exampleMember(at + 1));
    const world = {
      time,
      control,
      configuration: firstConfiguration(members),
      send: network.send.bind(network),
      onStart: (node: ComparedNode) => network.onStart(node),
      onAnswer: (node: ComparedNode) => this.#checker.onServes(node),
      onLearns: (node: ComparedNode, from: number) => this.#checker.onLearns(network.link(from, node.member)),
      onVote: (node: ComparedNode, from: number) => this.#checker.onVote(network.link(from, node.member)),
      onContradicted: (node: ComparedNode) => {
        this.#contradicted.add(node);
        this.seen.contradicted += 1;
        this.#checker.hasDiffered = this.#witnesses.size > 0;
      },
    };
    this.#nodes = members.map(({ memberSlot }) => new ComparedNode(world, memberSlot));
    network.join(this.#nodes);
    this.#checker = new Checker(this.#nodes);
  }

  play(): void {
    const random = this.#random;
    const nodes = this.#nodes;
    for (const node of nodes) node.start();
    this.#pass(1000, 0.2);
    const [forgetful, ...others] = shuffled(nodes, random) as [ComparedNode, ...ComparedNode[]];
    const keepers = others.splice(majorityOf(nodes.length) - 1);
    for (const node of others) node.crash();
    this.#pass(random.pick([30, 1000]), 0.2);
    const platter = forgetful.disk.syncedUpTo;
    this.#pass(random.between(40, 600), 0.5);
    this.#pass(random.pick([0, 200]), 0);
    const leader = keepers.find((node) => node.status()?.role === 'leader');
    const isCut = random.chance(0.4);
    if (isCut) this.#network.cutOff = keepers;
    else for (const node of keepers) node.crash();
    forgetful.crash();
    this.#pass(100, 0);
    if (random.chance(0.75)) this.#forget(forgetful, platter);
    else this.seen.honest = 1;
    for (const node of [forgetful, ...others]) node.start();
    this.#pass(1200, 0);
    this.#pass(random.between(0, 1200), random.pick([0, 0.1, 0.5]));
    this.#pass(200, 0);
    if (random.chance(0.3)) this.#restart(random.pick(others));
    if (random.chance(0.3)) random.pick(others).crash();
    this.#reunite(keepers, leader);
    this.#finish();
  }

  #forget(node: ComparedNode, upTo: number): void {
    node.disk = node.disk.backAt(upTo);
    const witnesses = new Set<ComparedNode>();
    for (const link of this.#network.links.filter(({ from }) => from === node)) {
      // What a node knows of the others' disks is not synced at once.
      if (this.#random.chance(0.6)) link.known = 0;
      else if (link.reliedOn > upTo) witnesses.add(link.to);
    }
    this.#witnesses.set(node, witnesses);
  }

  #reunite(keepers: readonly ComparedNode[], leader: ComparedNode | undefined): void {
    const other = this.#nodes.find((node) => !keepers.includes(node)) as ComparedNode;
    const keeper = keepers[0] as ComparedNode;
    const lead = keeper.applied.length - other.applied.length;
    const writeShare = this.#random.pick([0, 0, 0.3]);
    this.#network.cutOff = [];
    for (const node of keepers) {
      const wasUp = node.isUp;
      node.start();
      if (!wasUp && node.takesCalls) this.#checker.onServes(node);
      this.#pass(this.#random.pick([0, 300]), writeShare);
    }
    if (this.#nodes.some(({ isUp }) => !isUp)) this.#pass(this.#random.pick([100, REST_MS]), writeShare);
    this.seen.split = this.#nodes.filter(({ isUp, comparison }) => isUp && comparison.standing === 'split').length;
    for (const node of this.#nodes) node.start();
    this.#pass(REST_MS, writeShare);
    if (keeper.comparison.standing !== 'odd') return;
    Object.assign(this.seen, { odd: 1, oddAhead: Number(lead > 0), oddBehind: Number(lead < 0) });
    this.seen.oddWasLeader = Number(keeper === leader);
  }

  #finish(): void {
    const nodes = this.#nodes;
    const { links } = this.#network;
    this.#checker.atRest();
    this.#checker.checkDisks(links, this.#witnesses);
    this.seen.diskNamed = links.filter(({ isRefused }) => isRefused).length;
    const before = new Map(nodes.map((node) => [node, node.answers]));
    this.#pass(1500, 0.2);
    // The most that can be asked for: those that agree, and that nobody refuses, serve if they are a majority.
    const refused = new Set(links.filter(({ isRefused }) => isRefused).map(({ from }) => from));
    const sound = nodes.filter((node) => !refused.has(node) && !this.#contradicted.has(node));
    // A node that is behind the place where two others part is on neither side.
    const rivalsOf = (node: ComparedNode) => nodes.filter((one) => node.differsFrom(one));
    const isParted = nodes.some((node) => rivalsOf(node).length > 0);
    const sided = sound.filter((node) => !isParted || rivalsOf(node).length > 0);
    const expected = sided.filter(
      (node) => sided.filter((one) => !node.differsFrom(one)).length >= majorityOf(nodes.length),
    );
    const silent = expected.find((node) => node.answers === before.get(node));
    if (silent !== undefined) throw new Violation('a majority that agrees serves', `member ${silent.member}`);
    const odd = nodes.find(({ comparison }) => comparison.standing === 'odd');
    if (odd === undefined) return;
    for (const node of nodes) node.crash();
    odd.start();
    this.#pass(2000, 0);
  }

  #restart(node: ComparedNode): void {
    node.crash();
    node.start();
    this.#pass(700, 0);
  }

  /** Clients read at every node, and this share of their calls are writes. */
  #pass(forMs: number, writeShare: number): void {
    const untilMs = this.#time.nowMs + forMs;
    while (this.#time.nowMs < untilMs) {
      this.#random.pick(this.#nodes).call(this.#random.chance(writeShare));
      this.#time.runUntil(this.#time.nowMs + STEP_MS, () => false);
      this.#checker.look();
    }
  }
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const keyed = items.map((item) => ({ item, key: random.next() }));
  return keyed.sort((left, right) => left.key - right.key).map(({ item }) => item);
}

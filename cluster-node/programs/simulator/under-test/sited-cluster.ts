/** Simulated nodes with a preferred site: the real core, and the real `LeaderSitePolicy` beside it, on links that can be cut. */
import type { MemberSlot } from '../../../shared/contract/cluster/ballot.ts';
import type { PaxosCoreStatus } from '../../../paxos/interface.ts';
import { LeaderSitePolicy } from '../../../server/members/leader-site.ts';
import { SimulatedNode } from '../node.ts';
import { SimulatedWorld } from '../world.ts';

/** The election timeout. The tests count time in it. */
const TIMEOUT_MS = 150;
const HEARTBEAT_MS = 50;

export class SitedCluster {
  readonly world: SimulatedWorld;
  /** "1>2": messages from 1 to 2 are lost. */
  readonly cut = new Set<string>();
  /** Members that hold an injected fault. */
  readonly faulty = new Set<MemberSlot>();
  /** The hand-overs that the site preference has caused. */
  readonly handOvers: MemberSlot[] = [];
  readonly #nodes = new Map<MemberSlot, SimulatedNode>();
  readonly #sites = new Map<MemberSlot, LeaderSitePolicy>();
  readonly #inSite: readonly MemberSlot[];

  /** The nodes of the preferred site start last, so a node of another site leads. */
  constructor({ seed, size, inSite }: { seed: number; size: number; inSite: readonly MemberSlot[] }) {
    const timing = { heartbeatMs: HEARTBEAT_MS, electionTimeoutMs: TIMEOUT_MS, roundTripMs: 1, syncMs: 1 };
    this.world = new SimulatedWorld(seed, { memberCount: size, ...timing });
    this.world.linkDelayMs = (from, to) => (this.cut.has(`${from}>${to}`) ? null : 0);
    this.#inSite = inSite;
    for (let member = 1; member <= size; member++) this.#nodes.set(member, new SimulatedNode(this.world, member));
    for (const member of this.#nodes.keys()) if (!inSite.includes(member)) this.start(member);
    this.pass(8);
    for (const member of inSite) this.start(member);
  }

  /** The leader's member slot; 0: none. */
  get leader(): MemberSlot {
    const leading = [...this.#nodes.values()].filter((node) => node.status()?.role === 'leader');
    return leading.sort((a, b) => (b.status()?.promised ?? 0) - (a.status()?.promised ?? 0))[0]?.member ?? 0;
  }

  get obstacle(): string | undefined {
    return this.#sites.get(this.leader)?.report().obstacle?.kind;
  }

  node(member: MemberSlot): SimulatedNode {
    return this.#nodes.get(member) as SimulatedNode;
  }

  /** A new process, which remembers nothing about the site. */
  start(self: MemberSlot): void {
    const { world } = this;
    const node = this.node(self);
    node.start();
    const site = new LeaderSitePolicy({
      self,
      site: 'a',
      isInSite: this.#inSite.includes(self),
      electionTimeoutMs: TIMEOUT_MS,
      status: () => node.status() as PaxosCoreStatus,
      condition: () => ({ health: node.strain.health(0), hasFault: this.faulty.has(self), isStrained: false }),
      send: (to, call) => {
        if (!this.cut.has(`${self}>${to}`)) world.after(1, () => this.#sites.get(to)?.onCall(self, call, world.nowMs));
      },
      handOver: (target) => {
        this.handOvers.push(target);
        node.transfer(target);
      },
    });
    this.#sites.set(self, site);
  }

  crash(member: MemberSlot): void {
    this.node(member).crash();
    this.#sites.delete(member);
  }

  /** Cuts the links in both directions. */
  isolate(members: readonly MemberSlot[]): void {
    for (const one of members)
      for (const other of this.#nodes.keys())
        if (!members.includes(other)) this.cut.add(`${one}>${other}`).add(`${other}>${one}`);
  }

  /** As a console does it, but on one node only. */
  hold(member: MemberSlot, timeouts: number): void {
    this.#sites.get(member)?.hold(timeouts * TIMEOUT_MS, this.world.nowMs);
  }

  /** A failover that an operator requests. */
  failover(target: MemberSlot): void {
    this.#sites.get(this.leader)?.choose(target, this.world.nowMs);
    this.node(this.leader).transfer(target);
  }

  pass(timeouts: number): void {
    const { world } = this;
    for (const endMs = world.nowMs + timeouts * TIMEOUT_MS; world.nowMs < endMs;) {
      world.runUntil(world.nowMs + HEARTBEAT_MS, () => false);
      for (const site of this.#sites.values()) site.tick(world.nowMs);
    }
  }
}

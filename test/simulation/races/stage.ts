/** Three or more simulated nodes without faults or clients of their own. A story moves them, and the usual checkers watch. */
import type { MemberSlot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import type { Control } from '../controls.ts';
import { SeededNode } from '../node.ts';
import { drawMix, type Mix } from '../swarm.ts';
import { SeededWorld } from '../world.ts';

/** A story whose next step takes longer no longer fits the protocol. */
const STEP_MS = 10_000;
const QUIET: Partial<Mix> = {
  delayMsMean: 0.2,
  syncMsMean: 0.2,
  maxBatchBytes: 65_536,
  maxUndecidedSlots: 4096,
  maxUndecidedBytes: 65_536,
  nearMs: 0,
  memorySlots: 2,
  snapshotSlots: 20,
  offersSnapshots: false,
  fetchMsMean: 500,
  tellsHealth: false,
  lockTtlMs: null,
  pace: null,
};

export interface Parcel {
  readonly from: MemberSlot;
  readonly to: MemberSlot;
  readonly message: PeerMessage;
}

export interface Hold {
  /** In the order of their arrival. */
  readonly parcels: readonly Parcel[];
  /** Later messages pass again. */
  end(): void;
}

export class Stage {
  readonly world: SeededWorld;
  readonly nodes: readonly [SeededNode, SeededNode, SeededNode, ...SeededNode[]];
  readonly #holds = new Map<(parcel: Parcel) => boolean, Parcel[]>();

  /** Node 1 leads, and has acknowledged a write. */
  constructor(seed: number, control: Control, own: Partial<Mix> = {}) {
    const { memberCount = 3 } = own;
    this.world = new SeededWorld(
      seed,
      { ...drawMix(new VirtualTimeScheduler(seed).stream(0)), ...QUIET, ...own, memberCount },
      control,
    );
    const others = () => Array.from({ length: memberCount - 3 }, (_, at) => this.#start(at + 4));
    this.nodes = [this.#start(1), this.#start(2), this.#start(3), ...others()];
    this.elect(this.nodes[0]);
    this.write(this.nodes[0]);
    this.pass(100);
  }

  /** Messages that match do not arrive, unless the story delivers them. The oldest hold that matches gets a message. */
  hold(matches: (parcel: Parcel) => boolean): Hold {
    const parcels: Parcel[] = [];
    this.#holds.set(matches, parcels);
    return { parcels, end: () => void this.#holds.delete(matches) };
  }

  isolate({ member }: SeededNode): Hold {
    return this.hold(({ from, to }) => from === member || to === member);
  }

  deliver(parcels: readonly Parcel[]): void {
    for (const { from, to, message } of parcels) this.nodes[to - 1]?.receive(from, message);
  }

  elect(node: SeededNode): void {
    node.campaign();
    this.until(`node ${node.member} leads`, () => node.status()?.role === 'leader');
  }

  /** Returns when the write is acknowledged. */
  write(node: SeededNode): void {
    const { acknowledged } = node.clients;
    node.write(1, 0);
    this.until(`node ${node.member} acknowledges a write`, () => node.clients.acknowledged > acknowledged);
  }

  pass(ms: number): void {
    this.world.runUntil(this.world.nowMs + ms, () => false);
  }

  /** Throws an ordinary error, which is no finding, if it does not happen. */
  until(what: string, isDone: () => boolean): void {
    if (!this.world.runUntil(this.world.nowMs + STEP_MS, isDone))
      throw new Error(`the story waits in vain until ${what}`);
  }

  #start(member: MemberSlot): SeededNode {
    const node = new SeededNode(this.world, member);
    this.world.receivers.set(member, {
      receive: (from, message) => {
        const parcel = { from, to: member, message };
        const held = [...this.#holds].find(([matches]) => matches(parcel));
        if (held === undefined) node.receive(from, message);
        else held[1].push(parcel);
      },
      hearAges: (ages) => node.hearAges(ages),
      snapshots: () => node.snapshots(),
    });
    node.start();
    return node;
  }
}

/** A node of one generation: the real core on a disk in memory, which a recovery can read. */
import type { MemberSlot, Slot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import { decodeBarrier } from '../../../cluster-node/shared/contract/cluster/barrier.ts';
import { slotValueKindOf } from '../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import type { PaxosEntry, PeerMessage } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import { addSlotToRanges } from '../../../cluster-node/shared/contract/cluster/salvage.ts';
import { PaxosCore } from '../../../cluster-node/paxos/core.ts';
import type { DurablePaxosRecord, PaxosCoreEffect } from '../../../cluster-node/paxos/interface.ts';
import { PAXOS_CORE_LIMITS } from '../../../cluster-node/server/startup/create-core.ts';
import { encodeSimulatedWrite } from '../../../cluster-node/programs/simulator/decided-log.ts';
import { MemoryDisk } from '../../../cluster-node/programs/simulator/memory-disk.ts';
import { SIMULATED_APPLY_MS, SimulatedRuntime } from '../../../cluster-node/programs/simulator/runtime.ts';
import type { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { SimulatedSlowdown } from '../../../cluster-node/programs/simulator/strain.ts';
import type { SalvagedDisk } from '../../../electron/engine/changes/generations/data-folders/pure/salvage-plan.ts';
import type { SimulatedGeneration } from './generation.ts';

const TIMEOUTS = { heartbeatMs: 50, electionTimeoutMs: 300 };
const SYNC_MS = 4;

export interface NodeWorld {
  readonly time: VirtualTimeScheduler;
  readonly send: (from: GenerationNode, to: MemberSlot, message: PeerMessage) => void;
  /** A client has got the answer to a write. */
  readonly onAcknowledged: (node: GenerationNode) => void;
}

class WatchedDisk extends MemoryDisk {
  readonly #onDurable: (entry: PaxosEntry) => void;

  constructor(seedSlot: Slot, onDurable: (entry: PaxosEntry) => void) {
    super();
    this.decidedUpTo = seedSlot;
    this.#onDurable = onDurable;
  }

  protected override keep(record: DurablePaxosRecord): void {
    super.keep(record);
    if (record.kind === 'accepted') this.#onDurable(record.entry);
  }
}

export class GenerationNode extends SimulatedRuntime {
  readonly strain: SimulatedSlowdown;
  readonly generation: SimulatedGeneration;
  readonly disk: MemoryDisk;
  /** It runs a release that knows nothing of generations. */
  isEarlierRelease = false;
  /** Its data folder refuses a start. */
  isKeptDown = false;
  readonly #world: NodeWorld;
  readonly #waiting = new Set<number>();

  constructor(world: NodeWorld, member: MemberSlot, generation: SimulatedGeneration) {
    super(world.time, member);
    this.#world = world;
    this.generation = generation;
    this.strain = new SimulatedSlowdown(world.time, SYNC_MS);
    this.disk = new WatchedDisk(generation.seedSlot, (entry) => generation.onDurable(member, entry));
  }

  start(): void {
    if (this.isUp || this.isKeptDown) return;
    const { configuration, seedSlot } = this.generation;
    const recovered = this.disk.recover();
    const barrier = this.#barriers().findLast(({ slot }) => slot <= recovered.decidedUpTo) ?? null;
    const own = { self: this.member, configuration, seedSlot, barrier, seed: this.random.integer(0, 0x7fffffff) };
    this.run(new PaxosCore({ ...PAXOS_CORE_LIMITS, ...TIMEOUTS, ...own }, recovered));
  }

  override crash(): void {
    super.crash();
    this.disk.crash(this.random);
    this.#waiting.clear();
  }

  /** `number` is unique in the simulation. */
  write(number: number): void {
    if (!this.isUp) return;
    this.generation.submitted.add(number);
    this.#waiting.add(number);
    const request = { origin: this.member, boot: this.life, sequence: number };
    this.give({ kind: 'propose', request, value: encodeSimulatedWrite(1, number) });
  }

  /** What `synod-node salvage survey` would say of its disk. */
  survey(): SalvagedDisk['survey'] {
    const { decidedUpTo, accepted: entries } = this.disk.recover();
    const accepted: SalvagedDisk['survey']['accepted'] = [];
    for (const { slot, ballot } of entries) addSlotToRanges(accepted, slot, { ballot });
    const chosen = decidedUpTo === 0 ? [] : [{ from: 1, upTo: decidedUpTo }];
    return {
      snapshot: null,
      chosenUpTo: decidedUpTo,
      chosen,
      accepted,
      damaged: [],
      isWhole: true,
      configurations: [],
      barriers: this.#barriers(),
    };
  }

  protected send(to: MemberSlot, message: PeerMessage): void {
    this.#world.send(this, to, message);
  }

  protected nextBatch() {
    return { count: this.disk.unsyncedCount, extraMs: 0 };
  }

  protected sync(count: number): number {
    return this.disk.sync(count).at(-1)?.sequence ?? 0;
  }

  protected carryOut(effect: PaxosCoreEffect): void {
    if (effect.kind === 'persist') this.disk.write(effect.sequence, effect.record);
    if (effect.kind === 'deliver') this.#deliver(effect.entry);
    if (effect.kind !== 'readLog') return;
    const { to, fromSlot, maxBytes } = effect;
    this.backlog.later(SYNC_MS, () =>
      this.give({ kind: 'logRead', to, fromSlot, entries: this.disk.read(fromSlot, maxBytes), snapshotSlot: 0 }),
    );
  }

  #barriers() {
    return this.disk.recover(0).accepted.flatMap(({ slot, value }) => {
      const barrier = decodeBarrier(value);
      return barrier === null ? [] : { slot, ...barrier };
    });
  }

  #deliver(entry: PaxosEntry): void {
    const { slot, value } = entry;
    this.generation.onDecided(entry);
    this.backlog.later(SIMULATED_APPLY_MS, () => this.give({ kind: 'applied', upTo: slot }));
    if (slotValueKindOf(value) === 'noOp' || !this.#waiting.delete(Buffer.from(value).readUInt32BE(2))) return;
    this.generation.acknowledged.push({ slot, value });
    this.#world.onAcknowledged(this);
  }
}

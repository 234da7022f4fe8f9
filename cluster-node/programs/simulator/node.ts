/** A simulated node: the real core on a disk in memory, with clients that read and write registers. */
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { PeerMessage, RequestId } from '../../shared/contract/cluster/peer.ts';
import { PaxosCore } from '../../paxos/core.ts';
import type { PaxosCoreEffect } from '../../paxos/interface.ts';
import { PAXOS_CORE_LIMITS } from '../../server/startup/create-core.ts';
import { encodeSimulatedWrite } from './decided-log.ts';
import { MemoryDisk } from './memory-disk.ts';
import { SIMULATED_APPLY_MS, SimulatedRuntime } from './runtime.ts';
import { SimulatedSlowdown } from './strain.ts';
import type { SimulatedClientOperation, SimulatedWorld } from './world.ts';

export class SimulatedNode extends SimulatedRuntime {
  readonly strain: SimulatedSlowdown;
  decidedUpTo: Slot = 0;
  #appliedUpTo: Slot = 0;
  readonly #world: SimulatedWorld;
  readonly #disk = new MemoryDisk();
  /** Unanswered calls by their client's number. `readSlot` is set once a read may be answered at that applied slot. */
  readonly #waiting = new Map<number, { readonly call: SimulatedClientOperation; readSlot?: Slot }>();

  constructor(world: SimulatedWorld, member: MemberSlot) {
    super(world, member);
    this.#world = world;
    this.strain = new SimulatedSlowdown(world, world.options.syncMs);
    world.receivers.set(member, this);
  }

  start(): void {
    const { heartbeatMs, electionTimeoutMs } = this.#world.options;
    const recovered = this.life === 0 ? null : this.#disk.recover();
    this.decidedUpTo = this.#appliedUpTo = recovered?.decidedUpTo ?? 0;
    const { configuration, barrier } = this.#world.log.after(this.decidedUpTo);
    const own = { self: this.member, configuration, barrier, seed: this.random.integer(0, 0x7fffffff) };
    this.run(new PaxosCore({ ...PAXOS_CORE_LIMITS, ...own, heartbeatMs, electionTimeoutMs }, recovered));
  }

  override crash(): void {
    super.crash();
    this.#disk.crash(this.random);
    this.#waiting.clear();
  }

  /** A client calls this node. The answer is entered into the result when it comes. */
  call(key: number, isWrite: boolean): SimulatedClientOperation {
    const { history, nowMs: calledAtMs } = this.#world;
    const client = history.length + 1;
    const call = { client, key, writes: isWrite ? client : null, calledAtMs, returned: null, isRefused: false };
    history.push(call);
    this.#waiting.set(client, { call });
    const request = this.#requestOf(call);
    this.give(
      isWrite ? { kind: 'propose', request, value: encodeSimulatedWrite(key, client) } : { kind: 'read', request },
    );
    return call;
  }

  /** The client has stopped waiting. */
  abandon(call: SimulatedClientOperation): void {
    if (this.#waiting.delete(call.client)) this.give({ kind: 'abandon', request: this.#requestOf(call) });
  }

  protected send(to: MemberSlot, message: PeerMessage): void {
    this.#world.send(this.member, to, message);
  }

  protected nextBatch() {
    return { count: this.#disk.unsyncedCount, extraMs: this.strain.delayMs };
  }

  protected sync(count: number): number {
    return this.#disk.sync(count).at(-1)?.sequence ?? 0;
  }

  /** Simulated logs are never trimmed, so the core emits no snapshot effects. */
  protected carryOut(effect: PaxosCoreEffect): void {
    const waiting = 'request' in effect ? this.#waiting.get(effect.request.sequence) : undefined;
    switch (effect.kind) {
      case 'persist':
        return this.#disk.write(effect.sequence, effect.record);
      case 'deliver':
        this.#world.log.learn(effect.entry);
        if (this.decidedUpTo === this.#appliedUpTo) this.backlog.later(SIMULATED_APPLY_MS, () => this.#apply());
        this.decidedUpTo = effect.entry.slot;
        return;
      case 'readReady':
        if (waiting) waiting.readSlot = effect.readSlot;
        return this.#answerReads();
      case 'refuse':
        if (waiting) waiting.call.isRefused = true;
        this.#waiting.delete(effect.request.sequence);
        return;
      case 'readLog': {
        const { to, fromSlot, maxBytes } = effect;
        return this.backlog.later(this.strain.diskMs, () =>
          this.give({ kind: 'logRead', to, fromSlot, entries: this.#disk.read(fromSlot, maxBytes), snapshotSlot: 0 }),
        );
      }
      default:
    }
  }

  #apply(): void {
    while (this.#appliedUpTo < this.decidedUpTo) {
      const { write } = this.#world.log.after(++this.#appliedUpTo);
      if (write !== null) this.#answer(write, 0);
    }
    this.#answerReads();
    this.give({ kind: 'applied', upTo: this.#appliedUpTo });
  }

  #answerReads(): void {
    const { registers } = this.#world.log.after(this.#appliedUpTo);
    for (const { call, readSlot } of this.#waiting.values())
      if (readSlot !== undefined && readSlot <= this.#appliedUpTo)
        this.#answer(call.client, registers.get(call.key) ?? 0);
  }

  #answer(client: number, value: number): void {
    const call = this.#waiting.get(client)?.call;
    if (call) call.returned = { atMs: this.#world.nowMs, value };
    this.#waiting.delete(client);
  }

  #requestOf({ client }: SimulatedClientOperation): RequestId {
    return { origin: this.member, boot: this.life, sequence: client };
  }
}

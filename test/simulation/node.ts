/**
 * One simulated node: the real core under a runtime that obeys its effects as the product's does, on a simulated disk, with a
 * small replicated machine, and with clients that send their requests to this node.
 */
import type { Random } from '../../cluster-node/basics/random.ts';
import type { MemberSlot, Slot } from '../../cluster-node/contract/ballot.ts';
import type { ConfigurationChange } from '../../cluster-node/contract/configuration.ts';
import { MORE_ON_REQUEST, type PeerMessage } from '../../cluster-node/contract/peer.ts';
import { PaxosCore } from '../../cluster-node/paxos/core.ts';
import type { CoreStatus, Effect, Input, RecoveredState } from '../../cluster-node/paxos/interface.ts';
import { type HeldMessage, HeldMessages } from '../../cluster-node/runtime/loop/held-messages.ts';
import { Backlog } from '../../cluster-node/simulator/backlog.ts';
import { Strain } from '../../cluster-node/simulator/strain.ts';
import { Bounds, boundsOf } from './bounds.ts';
import { Clients } from './clients.ts';
import { Disk } from './disk.ts';
import { Effort } from './effort.ts';
import { LogDisk } from './log-disk.ts';
import type { RegisterMachine } from './register-machine.ts';
import { Replica } from './replica.ts';
import type { SimulatedDisk } from './simulated-disk.ts';
import type { Snapshot } from './snapshot-files.ts';
import type { World } from './world.ts';

export const HEARTBEAT_MS = 50;
export const ELECTION_TIMEOUT_MS = 500;
const TICK_MS = 10;
/** Applying a batch takes about this long. */
const APPLY_MS = 0.5;
/** A node reports its health to its core once in this many ticks. */
const TICKS_PER_HEALTH = 20;
const RESTART_MS = 50;
/** Leases are checked once in this many ticks. */
const TICKS_PER_LEASE_LOOK = 3;
const FIRST_NODE_STREAM = 100;

export class SimulatedNode {
  readonly member: MemberSlot;
  disk: SimulatedDisk;
  readonly clients: Clients;
  readonly strain: Strain;
  readonly #backlog: Backlog;
  readonly #bounds = new Bounds();
  readonly replica: Replica;
  #world: World;
  #random: Random;
  #core: PaxosCore | null = null;
  #life = 0;
  /** Delivered by the core and not applied yet. */
  #delivered: Extract<Effect, { kind: 'deliver' }>[] = [];
  #durable = 0;
  /** Records that the fsync in progress covers; 0 when there is none. */
  #syncing = 0;
  #syncBeganMs = 0;
  #syncNumber = 0;
  #ticks = 0;
  #clock = { offsetMs: 0, rate: 1 };
  readonly #held = new HeldMessages();
  readonly #effort: Effort;
  /** After this many more effects the node crashes, perhaps in the middle of a step; null: not planned. */
  #crashAfterEffects: number | null = null;
  #syncFails = false;
  #downForMs = 0;
  #hasLostDisk = false;
  #decidedApart = 0;

  constructor(world: World, member: MemberSlot) {
    this.#world = world;
    this.member = member;
    this.#random = world.stream(FIRST_NODE_STREAM + member);
    this.#backlog = new Backlog(world, this.#random, (input) => this.#give(input));
    this.disk = this.#newDisk();
    this.clients = new Clients(world, member, (request, value) => this.#give({ kind: 'propose', request, value }));
    this.strain = new Strain(world);
    this.#effort = new Effort(world.mix);
    this.replica = new Replica({
      world,
      member,
      disk: () => this.disk,
      diskMs: () => this.strain.diskMs,
      later: (meanMs, run) => this.#backlog.later(meanMs, run),
      give: (input) => this.#give(input),
    });
    world.receivers.set(member, this);
  }

  get hasLostDisk(): boolean {
    return this.#hasLostDisk;
  }

  get isUp(): boolean {
    return this.#core !== null;
  }

  get machine(): RegisterMachine {
    return this.replica.machine;
  }

  /** Everything up to this slot is known to be decided here. */
  get decidedUpTo(): number {
    return this.#delivered.at(-1)?.entry.slot ?? this.machine.appliedUpTo;
  }

  start(): void {
    const { checker, control, mix } = this.#world;
    if (this.isUp || (this.#hasLostDisk && !control.amnesiacsVote)) return;
    const isFirst = this.#life === 0 || this.#hasLostDisk;
    this.#hasLostDisk = false;
    const onDisk = this.#recover();
    // The log is read and settled; then, if all snapshots were lost, one is fetched before anything else.
    if (this.replica.hasGap && !this.replica.closeGap()) return this.#world.after(RESTART_MS, () => this.start());
    this.#life += 1;
    this.#durable = 0;
    this.clients.reset(this.#life);
    this.#clock = {
      offsetMs: this.#random.between(0, 1e6),
      rate: 1 + mix.driftRatio * this.#random.between(-0.5, 0.5),
    };
    if (mix.driftRatio > 0) this.#world.count('clockDrift');
    checker.onRestart(this.member);
    const { recovered, configuration } = this.replica.restart(control.recovered(onDisk, this.disk.firstSlot));
    const timing = mix.timing ?? { heartbeatMs: HEARTBEAT_MS, electionTimeoutMs: ELECTION_TIMEOUT_MS };
    const own = { self: this.member, configuration, seed: this.#random.integer(0, 0x7fffffff) };
    const options = { ...own, ...timing, ...boundsOf(mix, control) };
    this.#core = new PaxosCore(options, isFirst ? null : recovered, this.#world.rules);
    this.#tick(this.#life);
  }

  crashAfter(effects: number, downForMs: number): void {
    this.#crashAfterEffects = effects;
    this.#downForMs = downForMs;
  }

  /** Pauses the process; inputs that arrive meanwhile are processed afterwards. */
  pause(ms: number): void {
    this.#backlog.pause(ms);
  }

  /** The failure kills the process, since the disk's contents are no longer known. */
  failNextSync(downForMs: number): void {
    this.#syncFails = true;
    this.#downForMs = downForMs;
  }

  /** Its disk is gone permanently. It must never vote again under this name, so it does not start again. */
  loseDisk(): void {
    this.#hasLostDisk = true;
    this.#downForMs = RESTART_MS;
    if (this.isUp) this.#crash();
    this.disk = this.#newDisk();
    this.replica.forget();
  }

  /** No more faults hit this node. */
  calm(): void {
    this.#crashAfterEffects = null;
    this.#syncFails = false;
    this.strain.calm();
    this.#backlog.calm();
    if (this.#syncing > 0) this.#endSyncAfter(this.#random.gap(this.strain.diskMs));
  }

  receive(from: MemberSlot, message: PeerMessage): void {
    this.#give({ kind: 'message', from, message });
  }

  snapshots(): readonly Snapshot[] {
    return this.isUp ? this.replica.snapshots.all : [];
  }

  hintLink(member: MemberSlot, up: boolean): void {
    this.#give({ kind: 'link', member, up });
  }

  transfer(target: MemberSlot): void {
    this.#give({ kind: 'transfer', target });
  }

  reconfigure(change: ConfigurationChange): void {
    this.#give({ kind: 'reconfigure', change });
  }

  /** A client sends a value to this node. */
  write(key: number, fillBytes: number): void {
    if (this.isUp) this.#give({ kind: 'propose', ...this.clients.write(key, fillBytes) });
  }

  read(key: number): void {
    if (this.isUp) this.#give({ kind: 'read', request: this.clients.read(key) });
  }

  status(): CoreStatus | null {
    return this.#core?.status(this.#localMs()) ?? null;
  }

  #newDisk(): SimulatedDisk {
    return this.#world.mix.hasRealLog ? new LogDisk() : new Disk(this.#world.control);
  }

  #localMs(): number {
    return this.#clock.offsetMs + this.#world.nowMs * this.#clock.rate;
  }

  #recover(): RecoveredState {
    const recovered = this.disk.recover();
    return this.#world.control.decidedApart ? { ...recovered, decidedUpTo: this.#decidedApart } : recovered;
  }

  #crash(): void {
    const { checker, isCalm } = this.#world;
    const { unsyncedCount } = this.disk;
    const lucky = this.disk.crash(this.#random);
    for (const { record } of lucky) if (record !== null) checker.onDurable(this.member, record);
    this.#world.count('crash');
    if (lucky.length > 0 && lucky.length < unsyncedCount) this.#world.count('tornWrite');
    this.#world.tell(() => `${this.member} is down; ${unsyncedCount - lucky.length} records lost`);
    this.#core = null;
    this.#world.network.forget(this.member);
    this.#effort.clear();
    this.#held.clear();
    this.#delivered = [];
    this.#syncing = 0;
    this.#syncFails = false;
    this.#backlog.clear();
    this.#crashAfterEffects = null;
    this.clients.reset(this.#life);
    if (isCalm) return;
    this.#world.after(this.#downForMs, () => {
      if (!this.#world.isCalm) this.start();
    });
  }

  #tick(life: number): void {
    if (life !== this.#life || !this.isUp) return;
    this.#give({ kind: 'tick' });
    if (this.#ticks++ % TICKS_PER_HEALTH === 0) this.#onHealthDue();
    if (this.#ticks % TICKS_PER_LEASE_LOOK === 0)
      this.clients.locks.tick(this.machine, () => this.status()?.role === 'leader', this.#localMs());
    if (!this.#world.isCalm) for (const request of this.clients.giveUp()) this.#give({ kind: 'abandon', request });
    this.#world.after(TICK_MS, () => this.#tick(life));
  }

  #onHealthDue(): void {
    const { mix, nowMs, isCalm } = this.#world;
    const status = this.status();
    if (status !== null) this.#bounds.check(status, this.#held.count, mix.maxUndecidedSlots);
    const pendingMs = this.#syncing > 0 ? nowMs - this.#syncBeganMs : 0;
    // A leader outside the stable core may have a hanging disk.
    if (mix.tellsHealth || isCalm) this.#give({ kind: 'health', health: this.strain.health(pendingMs) });
  }

  #give(input: Input): void {
    const { nowMs, trace } = this.#world;
    if (this.#core === null || this.#backlog.keeps(input)) return;
    if (input.kind === 'snapshotInstalled') this.#install(input.slot);
    // A planned crash may have happened meanwhile.
    if (this.#core === null) return;
    const effects = this.#core.step(input, this.#localMs());
    trace.step(this.member, nowMs, input, effects);
    for (const effect of effects) {
      if (this.#crashAfterEffects !== null && this.#crashAfterEffects-- <= 0) return this.#crash();
      this.#obey(effect);
    }
    const workMs = this.#effort.workMs(input, effects);
    if (workMs > 0) this.#backlog.pause(workMs);
    this.#startSync();
  }

  #obey(effect: Effect): void {
    const { checker, control } = this.#world;
    switch (effect.kind) {
      case 'persist':
        checker.onPersist(this.member, effect.record);
        if (effect.record.kind === 'decided') this.#decidedApart = effect.record.upTo;
        this.#effort.onPersist(effect.record);
        return this.disk.write(effect.sequence, control.persists(effect.record) ? effect.record : null);
      case 'send':
        if (effect.afterDurable <= this.#durable) return this.#send(effect);
        return this.#held.hold(effect);
      case 'deliver':
        return this.#deliver(effect);
      case 'readReady':
        return this.clients.onReadReady(effect.request, effect.readSlot, this.machine);
      case 'refuse':
        return this.clients.onRefused(effect.request, effect.reason);
      case 'readLog': {
        const { to, fromSlot, maxBytes } = effect;
        return this.#backlog.later(this.strain.diskMs, () => this.#readLog({ to, fromSlot, maxBytes }));
      }
      case 'fetchSnapshot':
        return this.replica.fetch(effect.from, effect.slot);
      case 'lost':
        return this.clients.onLost(effect.request);
      case 'event':
        if (effect.event.kind === 'handingOver') this.#world.count('handOver');
        return this.#world.tell(() => `${this.member}: ${JSON.stringify(effect.event)}`);
    }
  }

  /** A damaged entry that no snapshot covers ends the process: the next start finds the damage, and it is repaired. */
  #readLog({ to, fromSlot, maxBytes }: { to: MemberSlot; fromSlot: Slot; maxBytes: number }): void {
    const isTrimmed = fromSlot < this.disk.firstSlot;
    const entries = isTrimmed ? [] : this.disk.read(fromSlot, maxBytes);
    const newest = this.replica.snapshots.newest?.slot ?? 0;
    if (entries !== null || newest >= fromSlot) {
      const found = entries ?? [];
      return this.#give({ kind: 'logRead', to, fromSlot, entries: found, snapshotSlot: found.length > 0 ? 0 : newest });
    }
    this.#downForMs = RESTART_MS;
    this.#crash();
    if (this.#world.isCalm) this.#world.after(RESTART_MS, () => this.start());
  }

  #send({ to, message }: Pick<HeldMessage, 'to' | 'message'>): void {
    const { checker, network, control } = this.#world;
    if (control.reportsAll && message.kind === 'promise' && message.page === MORE_ON_REQUEST)
      return this.#reportAll(to, message);
    checker.onSend(this.member, message);
    if (message.kind === 'prepare') checker.onProposer(message.ballot, this.member, this.#life);
    network.send(this.member, to, message);
  }

  /** Sends this page and all later ones, as if each had been requested. */
  #reportAll(to: MemberSlot, report: Extract<PeerMessage, { kind: 'promise' }>): void {
    this.#send({ to, message: { ...report, page: 0 } });
    const fromSlot = (report.entries.at(-1)?.slot ?? 0) + 1;
    const next = { kind: 'prepare', configId: Number.MAX_SAFE_INTEGER, fromSlot, leaseReleased: 0 } as const;
    this.#give({ kind: 'message', from: to, message: { ...next, ballot: report.ballot } });
  }

  #startSync(): void {
    if (this.#core === null || this.#syncing > 0 || this.disk.unsyncedCount === 0) return;
    const { count, bytes } = this.#effort.takeBatch();
    this.#syncing = count;
    this.#syncBeganMs = this.#world.nowMs;
    this.#endSyncAfter(this.#random.gap(this.strain.diskMs) + this.strain.writingMs(bytes));
  }

  #endSyncAfter(ms: number): void {
    const life = this.#life;
    const number = ++this.#syncNumber;
    this.#world.after(ms, () => {
      if (life === this.#life && this.isUp && number === this.#syncNumber) this.#onSynced();
    });
  }

  #onSynced(): void {
    const { checker } = this.#world;
    const { fullForMs } = this.strain;
    if (this.#syncFails) {
      this.#world.count('syncError');
      return this.#crash();
    }
    if (fullForMs > 0) {
      this.#world.count('diskFull');
      return this.#endSyncAfter(fullForMs);
    }
    const count = this.#syncing;
    this.#syncing = 0;
    for (const { sequence, record } of this.disk.sync(count)) {
      if (record !== null) checker.onDurable(this.member, record);
      this.#durable = sequence;
    }
    for (const message of this.#held.release(this.#durable)) this.#send(message);
    this.#give({ kind: 'durable', upTo: this.#durable });
    this.#startSync();
  }

  #deliver(effect: Extract<Effect, { kind: 'deliver' }>): void {
    this.#world.checker.onDeliver(this.member, effect.entry, this.decidedUpTo);
    this.#delivered.push(effect);
    if (this.#delivered.length === 1) this.#backlog.later(APPLY_MS, () => this.#apply());
  }

  /** Executes everything delivered so far: clients of this node get their answers. */
  #apply(): void {
    const { checker } = this.#world;
    const delivered = this.#delivered;
    this.#delivered = [];
    for (const { entry } of delivered) {
      const request = this.replica.apply(entry);
      if (request === null) continue;
      checker.onCarriedOut(request, entry.slot);
      this.clients.onApplied(request, entry.slot, this.machine);
    }
    this.clients.answerReads(this.machine);
    this.#give({ kind: 'applied', upTo: this.machine.appliedUpTo });
  }

  /**
   * The machine skips to the snapshot at the same moment as the core. The product first executes all delivered entries,
   * so none may be left here: their clients would never get an answer.
   */
  #install(slot: Slot): void {
    const { decidedUpTo } = this;
    if (slot > decidedUpTo && this.#delivered.length > 0) this.#apply();
    this.replica.install(decidedUpTo);
    this.clients.answerReads(this.machine);
  }
}

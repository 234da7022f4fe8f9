/**
 * One node of a seed: the simulated runtime on a disk that loses things, with snapshots, a small replicated machine and
 * clients. It shows every step to the checker, and has the bug of the control, if there is one.
 */
import { ballotMemberSlot, type MemberSlot, type Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { LeaseRenewalAges } from '../../cluster-node/shared/contract/calls/member-call.ts';
import {
  MORE_PROMISE_PAGES_MARKER,
  type PeerMessage,
  type RequestId,
} from '../../cluster-node/shared/contract/cluster/peer.ts';
import { messageForRelease, OWN_PEER_RELEASE } from '../../cluster-node/shared/contract/cluster/peer-release.ts';
import { PaxosCore } from '../../cluster-node/paxos/core.ts';
import type { PaxosCoreEffect, PaxosCoreInput, RecoveredPaxosState } from '../../cluster-node/paxos/interface.ts';
import { SIMULATED_APPLY_MS, SimulatedRuntime } from '../../cluster-node/programs/simulator/runtime.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import { Bounds, boundsOf } from './bounds.ts';
import { Clients } from './clients.ts';
import { Disk } from './disk.ts';
import { Effort } from './effort.ts';
import { LogDisk } from './log-disk.ts';
import type { RegisterMachine } from './register-machine.ts';
import { Replica } from './replica.ts';
import { readLog, type SimulatedDisk } from './simulated-disk.ts';
import type { Snapshot } from './snapshot-files.ts';
import { SeededStrain } from './strain.ts';
import type { SeededWorld } from './world.ts';

export const HEARTBEAT_MS = 50;
export const ELECTION_TIMEOUT_MS = 500;
const RESTART_MS = 50;
/** Leases are checked once in this many ticks. */
const TICKS_PER_LEASE_LOOK = 3;
const WRITES_PER_RESERVATION = 3;

export class SeededNode extends SimulatedRuntime {
  disk: SimulatedDisk;
  readonly clients: Clients;
  readonly strain: SeededStrain;
  readonly #bounds = new Bounds();
  readonly replica: Replica;
  #world: SeededWorld;
  /** Delivered by the core and not applied yet. */
  #delivered: Extract<PaxosCoreEffect, { kind: 'deliver' }>[] = [];
  /** The values of reservations that wait for their slot, by sequence. */
  readonly #reserved = new Map<number, Uint8Array>();
  #clock = { offsetMs: 0, rate: 1 };
  readonly #effort: Effort;
  /** After this many more effects the node crashes, perhaps in the middle of a step; null: not planned. */
  #crashAfterEffects: number | null = null;
  #downForMs = 0;
  #hasLostDisk = false;
  /** A core that neither hears nor says anything new behaves as one of the earlier release. */
  #peerRelease = OWN_PEER_RELEASE;
  #decidedApart = 0;
  /** Its decided slot or its configuration has changed since the checker saw its status. */
  #isUnchecked = false;

  constructor(world: SeededWorld, member: MemberSlot) {
    super(world, member);
    this.#world = world;
    this.disk = this.#newDisk();
    this.clients = new Clients(world, member, (request, value) => this.give({ kind: 'propose', request, value }));
    this.strain = new SeededStrain(world);
    this.#effort = new Effort(world.mix);
    this.replica = new Replica({
      world,
      member,
      disk: () => this.disk,
      diskMs: () => this.strain.diskMs,
      later: (meanMs, run) => this.backlog.later(meanMs, run),
      give: (input) => this.give(input),
    });
    world.receivers.set(member, this);
  }

  get hasLostDisk(): boolean {
    return this.#hasLostDisk;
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
    const isFirst = this.life === 0 || this.#hasLostDisk;
    this.#hasLostDisk = false;
    const onDisk = this.#recover();
    // The log is read and settled; then, if all snapshots were lost, one is fetched before anything else.
    if (this.replica.hasGap && !this.replica.closeGap()) return this.#world.after(RESTART_MS, () => this.start());
    this.clients.reset(this.life + 1);
    this.#clock = {
      offsetMs: this.random.between(0, 1e6),
      rate: 1 + mix.driftRatio * this.random.between(-0.5, 0.5),
    };
    if (mix.driftRatio > 0) this.#world.count('clockDrift');
    checker.onRestart(this.member);
    const { recovered, configuration } = this.replica.restart(control.recovered(onDisk, this.disk.firstSlot));
    const timing = { heartbeatMs: HEARTBEAT_MS, electionTimeoutMs: ELECTION_TIMEOUT_MS };
    const own = { self: this.member, configuration, seed: this.random.integer(0, 0x7fffffff) };
    const options = { ...own, ...timing, ...boundsOf(mix, control), barrier: this.machine.barrier };
    this.#isUnchecked = true;
    this.#peerRelease = this.#world.peerReleaseOfNextStart();
    this.run(new PaxosCore(options, isFirst ? null : recovered, this.#world.rulesOfNextStart()));
  }

  override receive(from: MemberSlot, sent: PeerMessage): void {
    const message = messageForRelease(sent, this.#peerRelease);
    if (message === null) return;
    super.receive(from, message);
    if (!this.#world.control.takesAcceptAsVote || message.kind !== 'accept') return;
    const upTo = message.entries.at(-1)?.slot ?? 0;
    super.receive(from, { kind: 'accepted', ballot: message.ballot, durableUpTo: upTo, receivedUpTo: upTo });
  }

  crashAfter(effects: number, downForMs: number): void {
    this.#crashAfterEffects = effects;
    this.#downForMs = downForMs;
  }

  /** Starts phase 1 now, as after a transfer. Paxos must be safe whenever a voter does that. */
  campaign(): void {
    const status = this.status();
    const from = status?.peers[0]?.member;
    if (status === null || from === undefined || this.#world.isCalm) return;
    this.receive(from, { kind: 'transferLeadership', ballot: status.promised });
  }

  crashAtNextSync(downForMs: number): void {
    this.failNextSync();
    this.#downForMs = downForMs;
  }

  /** Its disk is gone permanently. It must never vote again under this name, so it does not start again. */
  loseDisk(): void {
    this.#hasLostDisk = true;
    this.#downForMs = RESTART_MS;
    if (this.isUp) this.crash();
    this.disk = this.#newDisk();
    this.replica.forget();
  }

  override calm(): void {
    this.#crashAfterEffects = null;
    super.calm();
  }

  hearAges(ages: LeaseRenewalAges): void {
    if (this.isUp) this.clients.locks.clock.hear(ages);
  }

  snapshots(): readonly Snapshot[] {
    return this.isUp ? this.replica.snapshots.all : [];
  }

  /** A client sends a value to this node. */
  write(key: number, fillBytes: number): void {
    if (!this.isUp) return;
    const { habits, isCalm, control, checker } = this.#world;
    const { request, value } = this.clients.write(key, fillBytes);
    const mayReserve = habits.reservesSlots && !isCalm && ballotMemberSlot(this.leaderBallot) === this.member;
    if (!mayReserve || request.sequence % WRITES_PER_RESERVATION > 0)
      return this.give({ kind: 'propose', request, value });
    if (control.checksBeforeReserving) checker.onChecked(request, this.machine.appliedUpTo);
    this.#reserved.set(request.sequence, value);
    this.give({ kind: 'reserve', request });
  }

  read(key: number): void {
    if (this.isUp) this.give({ kind: 'read', request: this.clients.read(key) });
  }

  #newDisk(): SimulatedDisk {
    return this.#world.mix.hasRealLog ? new LogDisk() : new Disk(this.#world.control);
  }

  protected override get localMs(): number {
    return this.#clock.offsetMs + this.#world.nowMs * this.#clock.rate;
  }

  #recover(): RecoveredPaxosState {
    const recovered = this.disk.recover();
    return this.#world.control.decidedApart ? { ...recovered, decidedUpTo: this.#decidedApart } : recovered;
  }

  override crash(): void {
    const { checker, isCalm } = this.#world;
    const { unsyncedCount } = this.disk;
    const lucky = this.disk.crash(this.random);
    for (const { record } of lucky) if (record !== null) checker.onDurable(this.member, record);
    this.#world.count('crash');
    if (lucky.length > 0 && lucky.length < unsyncedCount) this.#world.count('tornWrite');
    this.#world.tell(() => `${this.member} is down; ${unsyncedCount - lucky.length} records lost`);
    super.crash();
    this.#world.network.forget(this.member);
    this.#effort.clear();
    this.#delivered = [];
    this.#reserved.clear();
    this.#crashAfterEffects = null;
    this.clients.reset(this.life);
    if (isCalm) return;
    this.#world.after(this.#downForMs, () => {
      if (!this.#world.isCalm) this.start();
    });
  }

  protected override tick(): void {
    super.tick();
    if (this.ticks % TICKS_PER_LEASE_LOOK === 0) {
      const leadership = { ballot: this.leaderBallot, leads: () => this.status()?.role === 'leader' };
      this.clients.locks.tick(this.machine, leadership, this.localMs);
    }
    if (!this.#world.isCalm) for (const request of this.clients.giveUp()) this.give({ kind: 'abandon', request });
  }

  protected override reportHealth(): void {
    const { mix, isCalm, habits } = this.#world;
    const status = this.status();
    if (!habits.hasWatchers)
      for (const { member } of status?.peers ?? []) this.give({ kind: 'localReaders', member, hasLocalReaders: false });
    if (status !== null) this.#bounds.check(status, this.held.count, mix.maxUndecidedSlots);
    // A leader outside the stable core may have a hanging disk.
    if (mix.tellsHealth || isCalm) super.reportHealth();
  }

  protected override step(core: PaxosCore, input: PaxosCoreInput): void {
    const { nowMs, trace } = this.#world;
    if (input.kind === 'snapshotInstalled') this.#install(input.slot);
    // A planned crash may have happened meanwhile.
    if (!this.isUp) return;
    if (input.kind === 'abandon' && !this.#notesDeparture(core, input.request)) return;
    const effects = core.step(input, this.localMs, this.#world.hasHints && claimsMore(input));
    trace.step(this.member, nowMs, input, effects);
    for (const effect of effects) {
      if (this.#crashAfterEffects !== null && this.#crashAfterEffects-- <= 0) return this.crash();
      this.obey(effect);
    }
    if (this.isUp && (this.#isUnchecked || input.kind === 'snapshotInstalled'))
      this.#world.checker.onStatus(this.member, core.status(this.localMs), this.decidedUpTo);
    this.#isUnchecked = false;
    const workMs = this.#effort.workMs(input, effects);
    for (const effect of effects) if (effect.kind === 'slotReserved') this.#fill(effect.request);
    if (workMs > 0) this.backlog.pause(workMs);
  }

  /** Returns whether the core hears of it. */
  #notesDeparture(core: PaxosCore, request: RequestId): boolean {
    this.#world.count('departure');
    this.#world.departures.onGone(request, core.status(this.localMs));
    return !this.#world.control.ignoresDepartures;
  }

  #fill(request: RequestId): void {
    const value = this.#reserved.get(request.sequence);
    if (value === undefined) throw new Violation('a reservation is offered one slot', `request ${request.sequence}`);
    this.#reserved.delete(request.sequence);
    this.#world.count('reservedSlot');
    if (!this.#world.control.checksBeforeReserving) this.#world.checker.onChecked(request, this.machine.appliedUpTo);
    this.give({ kind: 'fill', request, value });
  }

  protected carryOut(effect: Exclude<PaxosCoreEffect, { kind: 'send' }>): void {
    const { checker, control } = this.#world;
    switch (effect.kind) {
      case 'persist':
        if (effect.record.kind === 'accepted') this.#world.departures.onAccept(this.member, effect.record.entry);
        checker.onPersist(this.member, effect.record);
        if (effect.record.kind === 'promised' && this.held.count > 0) this.#world.count('ballotDuringSync');
        if (effect.record.kind === 'decided') this.#decidedApart = effect.record.upTo;
        this.#effort.onPersist(effect.record);
        return this.disk.write(effect.sequence, control.persists(effect.record) ? effect.record : null);
      case 'deliver':
        return this.#deliver(effect);
      case 'readReady':
        return this.clients.onReadReady(effect.request, effect.readSlot, this.machine);
      case 'refuse':
        return this.clients.onRefused(effect.request, effect.reason);
      case 'readLog': {
        const { to, fromSlot, maxBytes } = effect;
        return this.backlog.later(this.strain.diskMs, () => this.#readLog({ to, fromSlot, maxBytes }));
      }
      case 'fetchSnapshot':
        return this.replica.fetch(effect.from, effect.slot);
      case 'slotReserved':
        // It is filled after the other effects of the step.
        return;
      case 'lost':
        return this.clients.onLost(effect.request);
      case 'event':
        if (effect.event.kind === 'contradicted')
          throw new Violation('a chosen value binds higher ballots', `slot ${effect.event.slot}`);
        if (effect.event.kind === 'becameLeader') checker.onLeader(effect.event);
        if (effect.event.kind === 'configurationChanged') this.#isUnchecked = true;
        if (effect.event.kind === 'handingOver') this.#world.count('handOver');
        return this.#world.tell(() => `${this.member}: ${JSON.stringify(effect.event)}`);
    }
  }

  /** A damaged entry that no snapshot covers ends the process: the next start finds the damage, and it is repaired. */
  #readLog({ to, fromSlot, maxBytes }: { to: MemberSlot; fromSlot: Slot; maxBytes: number }): void {
    const isInSnapshot = fromSlot < this.disk.firstSlot || this.replica.offersSnapshot(to, fromSlot);
    const entries = isInSnapshot ? [] : readLog(this.disk, fromSlot, maxBytes);
    const newest = this.replica.snapshots.newest?.slot ?? 0;
    if (entries !== null || newest >= fromSlot) {
      const found = entries ?? [];
      return this.give({ kind: 'logRead', to, fromSlot, entries: found, snapshotSlot: found.length > 0 ? 0 : newest });
    }
    this.#downForMs = RESTART_MS;
    this.crash();
    if (this.#world.isCalm) this.#world.after(RESTART_MS, () => this.start());
  }

  protected send(to: MemberSlot, wanted: PeerMessage): void {
    const { checker, network, control } = this.#world;
    const message = messageForRelease(wanted, this.#peerRelease);
    if (message === null) return;
    if (message.kind === 'readQuery') this.#world.count('readQuery');
    if (control.reportsAll && message.kind === 'promise' && message.page === MORE_PROMISE_PAGES_MARKER)
      return this.#reportAll(to, message);
    checker.onSend(this.member, message);
    this.#world.departures.onSend(this.member, to, message);
    if (message.kind === 'promise' && !message.last && message.faulty.length > 0)
      this.#world.count('faultyInEarlyPage');
    if (message.kind === 'prepare') checker.onProposer(message.ballot, this.member, this.life);
    network.send(this.member, to, message);
  }

  /** Sends this page and all later ones, as if each had been requested. */
  #reportAll(to: MemberSlot, report: Extract<PeerMessage, { kind: 'promise' }>): void {
    this.send(to, { ...report, page: 0 });
    const fromSlot = (report.entries.at(-1)?.slot ?? 0) + 1;
    const next = { kind: 'prepare', configId: Number.MAX_SAFE_INTEGER, fromSlot } as const;
    this.give({ kind: 'message', from: to, message: { ...next, ballot: report.ballot } });
  }

  protected nextBatch() {
    const { count, bytes } = this.#effort.takeBatch();
    return { count, extraMs: this.strain.writingMs(bytes) };
  }

  protected override endSync(): void {
    if (this.syncFails) this.#world.count('syncError');
    else if (this.strain.fullForMs > 0) this.#world.count('diskFull');
    super.endSync();
  }

  protected sync(count: number): number {
    const synced = this.disk.sync(count);
    for (const { record } of synced) if (record !== null) this.#world.checker.onDurable(this.member, record);
    return synced.at(-1)?.sequence ?? 0;
  }

  #deliver(effect: Extract<PaxosCoreEffect, { kind: 'deliver' }>): void {
    const isFirst = effect.entry.slot > this.#world.checker.deliveredUpTo;
    if (isFirst && ballotMemberSlot(effect.entry.ballot) !== this.member) this.#world.count('decidedBeforeLeader');
    this.#world.checker.onDeliver(this.member, effect.entry, this.decidedUpTo);
    this.#isUnchecked = true;
    this.#delivered.push(effect);
    if (this.#delivered.length === 1) this.backlog.later(SIMULATED_APPLY_MS, () => this.#apply());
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
    this.give({ kind: 'applied', upTo: this.machine.appliedUpTo });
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

/** Two proposals of three claim that another follows. Often none does, which is harder than the real runtime. */
function claimsMore(input: PaxosCoreInput): boolean {
  const given = input.kind === 'message' ? input.message : input;
  return (given.kind === 'propose' || given.kind === 'forward') && given.request.sequence % 3 > 0;
}

/** A node with the product's core, machine, comparison of logs and gate for clients, on a disk that may forget. */
import { ballotMemberSlot, type MemberSlot, type Slot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { Configuration } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { LogChecksumReport } from '../../../cluster-node/shared/contract/cluster/log-report.ts';
import type { PaxosEntry, PeerMessage } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import { messageForRelease } from '../../../cluster-node/shared/contract/cluster/peer-release.ts';
import { PutRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { encodeCommand } from '../../../cluster-node/kv/command.ts';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import { PaxosCore } from '../../../cluster-node/paxos/core.ts';
import type { PaxosCoreEffect } from '../../../cluster-node/paxos/interface.ts';
import { PAXOS_CORE_LIMITS } from '../../../cluster-node/server/startup/create-core.ts';
import { ServingGate } from '../../../cluster-node/server/clients/serving-gate.ts';
import { LogChecksums } from '../../../cluster-node/server/state/checksums.ts';
import { LogComparison } from '../../../cluster-node/server/state/log-comparison.ts';
import { SIMULATED_APPLY_MS, SimulatedRuntime } from '../../../cluster-node/programs/simulator/runtime.ts';
import type { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { SimulatedSlowdown } from '../../../cluster-node/programs/simulator/strain.ts';
import type { ForgettingControl } from './controls.ts';
import { ForgetfulDisk } from './disk.ts';

const TIMEOUTS = { heartbeatMs: 50, electionTimeoutMs: 300 };
const SYNC_MS = 4;
/** A start begins at the last multiple of this, as if from a snapshot. */
const SNAPSHOT_SLOTS = 8;

export interface NodeWorld {
  readonly time: VirtualTimeScheduler;
  readonly control: ForgettingControl;
  readonly configuration: Configuration;
  readonly send: (from: MemberSlot, to: MemberSlot, message: PeerMessage | LogChecksumReport) => void;
  readonly onStart: (node: ComparedNode) => void;
  /** It has acknowledged a write or answered a linearizable read. */
  readonly onAnswer: (node: ComparedNode) => void;
  readonly onLearns: (node: ComparedNode, from: MemberSlot) => void;
  /** It is about to count a vote as an invitee. */
  readonly onVote: (node: ComparedNode, from: MemberSlot) => void;
  readonly onContradicted: (node: ComparedNode) => void;
}

export class ComparedNode extends SimulatedRuntime {
  readonly strain: SimulatedSlowdown;
  disk = new ForgetfulDisk();
  foundUpTo = 0;
  /** The applied values, by slot from 1. */
  applied: Uint8Array[] = [];
  comparison!: LogComparison;
  gate!: ServingGate;
  answers = 0;
  readonly #world: NodeWorld;
  #machine = new KeyValueMachine();
  #checksums = new LogChecksums(1);
  #delivered: PaxosEntry[] = [];
  /** The slots that calls wait for. */
  #calls: Slot[] = [];
  #sequence = 0;
  #notes: { oddAt: Slot | null; checksums: Buffer | null } = { oddAt: null, checksums: null };

  constructor(world: NodeWorld, member: MemberSlot) {
    super(world.time, member);
    this.#world = world;
    this.strain = new SimulatedSlowdown(world.time, SYNC_MS);
  }

  get votedUpTo(): number {
    return Math.max(this.foundUpTo, this.disk.votedUpTo);
  }

  /** Whether a serializable read would be answered now. */
  get takesCalls(): boolean {
    if (!this.isUp || this.gate.isShut) return false;
    const admission = this.gate.admission();
    admission?.catch(() => undefined);
    return admission === null || !this.#world.control.waitsAtStart;
  }

  /** Whether they have applied different values in one slot. */
  differsFrom(other: ComparedNode): boolean {
    return this.applied.some((value, at) => Buffer.compare(value, other.applied[at] ?? value) !== 0);
  }

  start(): void {
    if (this.isUp) return;
    const { configuration, control, send } = this.#world;
    const recovered = this.disk.recover();
    this.foundUpTo = this.disk.syncedUpTo;
    this.#replay(recovered.decidedUpTo);
    const own = {
      self: this.member,
      configuration,
      barrier: this.#machine.barrier,
      seed: this.random.integer(0, 0x7fffffff),
    };
    const core = new PaxosCore({ ...PAXOS_CORE_LIMITS, ...TIMEOUTS, ...own }, recovered);
    this.comparison = new LogComparison({
      ...TIMEOUTS,
      self: this.member,
      checksums: this.#checksums,
      configuration: () => configuration,
      oddAt: control.staysOdd ? this.#notes.oddAt : null,
      send: (to, report) => send(this.member, to, report),
      onChange: () => {
        this.#notes.oddAt = this.comparison.oddAt;
        this.gate.poll();
      },
    });
    this.gate = new ServingGate({
      comparison: this.comparison,
      leaderBallot: () => (control.confirmsUnderNewLeader ? core.leaderBallot : 0),
      onOpen: () => this.#answer(),
      onShut: () => (this.#calls = []),
    });
    this.run(core);
    this.#world.onStart(this);
  }

  override crash(): void {
    super.crash();
    this.disk.crash(this.random);
    this.#delivered = [];
    this.#calls = [];
  }

  override receive(from: MemberSlot, message: PeerMessage): void {
    const { control, onLearns, onVote } = this.#world;
    const isVote = message.kind === 'accepted' && ballotMemberSlot(message.ballot) !== this.member;
    if (!this.comparison.admits(from, message) && !control.admitsAll && !(isVote && control.admitsVotes)) return;
    if (isVote) onVote(this, from);
    if (message.kind === 'catchUpEntries' && message.entries.length > 0) onLearns(this, from);
    super.receive(from, message);
  }

  call(isWrite: boolean): void {
    if (!this.takesCalls) return;
    const request = { origin: this.member, boot: this.life, sequence: ++this.#sequence };
    if (!isWrite) return this.give({ kind: 'read', request });
    const put = PutRequest.create({
      key: Buffer.from('owner'),
      value: Buffer.from(`${this.member}.${this.#sequence}`),
    });
    const value = encodeCommand({ request, acknowledgedBelow: 0 }, { kind: 'put', request: put });
    this.give({ kind: 'propose', request, value });
  }

  protected override tick(): void {
    super.tick();
    if (!this.isUp) return;
    if (this.#world.control.reportsWhenIdle || this.comparison.standing !== 'agreed')
      this.comparison.tick(this.localMs);
    this.gate.tick(this.localMs);
  }

  protected send(to: MemberSlot, message: PeerMessage): void {
    const understood = messageForRelease(message, this.#world.control.peerRelease);
    if (understood !== null) this.#world.send(this.member, to, understood);
  }

  protected nextBatch() {
    return { count: this.disk.unsyncedCount, extraMs: 0 };
  }

  protected sync(count: number): number {
    return this.disk.sync(count).at(-1)?.sequence ?? 0;
  }

  protected carryOut(effect: PaxosCoreEffect): void {
    if (effect.kind === 'persist') this.disk.write(effect.sequence, effect.record);
    if (effect.kind === 'deliver' && this.#delivered.push(effect.entry) === 1)
      this.backlog.later(SIMULATED_APPLY_MS, () => this.#apply());
    if (effect.kind === 'readReady') {
      this.#calls.push(effect.readSlot);
      if (this.gate.mayAnswer()) this.#answer();
    }
    if (effect.kind === 'event' && effect.event.kind === 'contradicted') {
      this.#world.onContradicted(this);
      this.comparison.onContradicted(effect.event.from, effect.event.slot);
    }
    if (effect.kind !== 'readLog') return;
    const { to, fromSlot, maxBytes } = effect;
    this.backlog.later(SYNC_MS, () =>
      this.give({ kind: 'logRead', to, fromSlot, entries: this.disk.read(fromSlot, maxBytes), snapshotSlot: 0 }),
    );
  }

  get #checksum(): number {
    return this.#world.control.checksum(this.#machine.checksum, this.applied.length);
  }

  #replay(decidedUpTo: Slot): void {
    const snapshotSlot = decidedUpTo - (decidedUpTo % SNAPSHOT_SLOTS);
    this.#machine = new KeyValueMachine();
    this.#checksums = new LogChecksums(1024);
    this.applied = [];
    for (let slot = 0; slot <= decidedUpTo; slot++) {
      if (slot > 0) this.#execute(this.disk.entry(slot) as PaxosEntry);
      if (slot === snapshotSlot) this.#checksums.begin(slot, this.#checksum, this.#notes.checksums);
      if (slot > snapshotSlot) this.#checksums.note(slot, this.#checksum);
    }
  }

  #execute({ slot, value }: PaxosEntry) {
    this.applied.push(value);
    return this.#machine.apply(slot, value)?.request;
  }

  #apply(): void {
    for (const entry of this.#delivered.splice(0)) {
      const request = this.#execute(entry);
      this.#checksums.note(entry.slot, this.#checksum);
      if (entry.slot % SNAPSHOT_SLOTS === 0 && this.#world.control.savesChecksums)
        this.#notes.checksums = this.#checksums.encode();
      this.comparison.onApplied(entry.slot);
      if (request?.origin === this.member && request.boot === this.life) this.#calls.push(entry.slot);
    }
    if (this.#calls.length > 0 && this.gate.mayAnswer()) this.#answer();
    this.give({ kind: 'applied', upTo: this.applied.length });
  }

  #answer(): void {
    if (!this.#calls.some((slot) => slot <= this.applied.length)) return;
    this.#calls = this.#calls.filter((slot) => slot > this.applied.length);
    this.answers += 1;
    this.#world.onAnswer(this);
  }
}

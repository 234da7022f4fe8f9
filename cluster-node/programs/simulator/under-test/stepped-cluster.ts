/**
 * Drives a few cores by hand, for the tests beside the core (disk-cluster.ts) and for the scenarios (test/quick/scenarios).
 * Messages and disks take no time unless they are held, so one input is followed to its end. Time passes only when a
 * test says so.
 */
import type { MemberSlot } from '../../../shared/contract/cluster/ballot.ts';
import { firstConfiguration } from '../../../shared/contract/cluster/configuration.ts';
import type { PeerMessage } from '../../../shared/contract/cluster/peer.ts';
import { PaxosCore } from '../../../paxos/core.ts';
import type {
  PaxosCoreOptions,
  PaxosCoreEffect,
  PaxosCoreInput,
  RecoveredPaxosState,
} from '../../../paxos/interface.ts';
import type { PaxosRules } from '../../../paxos/rules.ts';
import { exampleMember } from '../example-member.ts';
import type { MemoryDisk } from '../memory-disk.ts';

/** Within one tick a leader announces the decisions that no client waited for. */
export const TICK_MS = 10;
export const HEARTBEAT_MS = 50;
export const ELECTION_TIMEOUT_MS = 500;

export interface Parcel {
  readonly from: MemberSlot;
  readonly to: MemberSlot;
  readonly message: PeerMessage;
}

interface Process {
  readonly core: PaxosCore;
  durable: number;
  unsent: Extract<PaxosCoreEffect, { kind: 'send' }>[];
}

export abstract class SteppedCluster {
  nowMs = 0;
  readonly options: Omit<PaxosCoreOptions, 'self'>;
  /** The members that run. */
  readonly processes = new Map<MemberSlot, Process>();
  readonly #rules: PaxosRules;
  readonly #queue: { readonly member: MemberSlot; readonly input: PaxosCoreInput }[] = [];

  constructor(members: readonly MemberSlot[], options: Partial<PaxosCoreOptions>, rules: PaxosRules) {
    this.#rules = rules;
    this.options = {
      configuration: firstConfiguration(members.map(exampleMember)),
      heartbeatMs: HEARTBEAT_MS,
      electionTimeoutMs: ELECTION_TIMEOUT_MS,
      seed: 7,
      maxUndecidedSlots: 100,
      maxBatchBytes: 1024,
      ...options,
    };
  }

  abstract disk(member: MemberSlot): Pick<MemoryDisk, 'write' | 'sync' | 'unsyncedCount'>;
  /** Whether the member's disk syncs only when `sync` is called. */
  protected abstract isDiskHeld(member: MemberSlot): boolean;
  /** Sees all effects of one step, and carries out those that are neither `persist` nor `send`. */
  protected abstract carryOut(member: MemberSlot, effects: readonly PaxosCoreEffect[]): void;
  /** Delivers the messages that a node sent in one step. */
  protected abstract send(parcels: readonly Parcel[]): void;

  boot(self: MemberSlot, recovered: RecoveredPaxosState | null, own: Partial<PaxosCoreOptions>): void {
    const core = new PaxosCore({ ...this.options, ...own, self }, recovered, this.#rules);
    this.processes.set(self, { core, durable: 0, unsent: [] });
  }

  stop(member: MemberSlot): void {
    this.processes.delete(member);
  }

  /** The member takes this input in `settle`. */
  enqueue(member: MemberSlot, input: PaxosCoreInput): void {
    this.#queue.push({ member, input });
  }

  /** Takes all inputs, and all that follow from them. */
  settle(): void {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift())
      this.step(next.member, next.input);
  }

  /** Makes all written records durable, and sends the messages that waited for them. */
  sync(member: MemberSlot): void {
    const process = this.processes.get(member);
    const disk = this.disk(member);
    const last = process && disk.sync(disk.unsyncedCount).at(-1);
    if (!last) return;
    process.durable = last.sequence;
    this.#release(member);
    this.enqueue(member, { kind: 'durable', upTo: last.sequence });
  }

  protected step(member: MemberSlot, input: PaxosCoreInput): void {
    const process = this.processes.get(member);
    if (process === undefined) return;
    const effects = process.core.step(input, this.nowMs);
    for (const effect of effects) {
      if (effect.kind === 'persist') this.disk(member).write(effect.sequence, effect.record);
      if (effect.kind === 'send') process.unsent.push(effect);
    }
    this.carryOut(member, effects);
    if (!this.isDiskHeld(member)) this.sync(member);
    this.#release(member);
  }

  /** Sends what need not wait for the disk any more. */
  #release(from: MemberSlot): void {
    const process = this.processes.get(from);
    if (process === undefined) return;
    const free = process.unsent.filter(({ afterDurable }) => afterDurable <= process.durable);
    process.unsent = process.unsent.filter(({ afterDurable }) => afterDurable > process.durable);
    this.send(free.map(({ to, message }) => ({ from, to, message })));
  }
}

/** One core, member 1, whose peers and disk are played by the test. Nothing happens unless the test causes it. */
import { crc32Of } from '../../../shared/basics/digest.ts';
import {
  type Ballot,
  ballotMemberSlot,
  ballotOf,
  type MemberSlot,
  type Slot,
} from '../../../shared/contract/cluster/ballot.ts';
import { isBarrier } from '../../../shared/contract/cluster/barrier.ts';
import {
  type Configuration,
  encodeConfiguration,
  firstConfiguration,
} from '../../../shared/contract/cluster/configuration.ts';
import type {
  CatchUpEntries,
  PaxosEntry,
  Heartbeat,
  PeerMessage,
  PromiseMessage,
} from '../../../shared/contract/cluster/peer.ts';
import { PaxosCore } from '../../../paxos/core.ts';
import type {
  PaxosCoreOptions,
  PaxosCoreEffect,
  PaxosCoreInput,
  RecoveredPaxosState,
} from '../../../paxos/interface.ts';
import { PAXOS_RULES, type PaxosRules } from '../../../paxos/rules.ts';
import { exampleMember } from '../example-member.ts';
import { ELECTION_TIMEOUT_MS, HEARTBEAT_MS, TICK_MS } from './stepped-cluster.ts';

/** Ascending ballots of the other members. */
export const [LOW, MID, HIGH] = [ballotOf(1, 2), ballotOf(2, 3), ballotOf(9, 2)];
export const HEALTHY = { syncMs: 0, loopLagMs: 0, isDiskFull: false };
export const OPTIONS: PaxosCoreOptions = {
  self: 1,
  configuration: voters(3),
  heartbeatMs: HEARTBEAT_MS,
  electionTimeoutMs: ELECTION_TIMEOUT_MS,
  seed: 7,
  maxUndecidedSlots: 100,
  maxBatchBytes: 65_536,
};

export function voters(count: number, configId = 1): Configuration {
  return { ...firstConfiguration(range(1, count).map(exampleMember)), configId };
}

export function range(from: number, upTo: number): number[] {
  return Array.from({ length: upTo - from + 1 }, (_, at) => from + at);
}

/** With a configuration as its content, it is a stop entry. */
export function entry(slot: Slot, ballot: Ballot, content: string | Configuration = `v${slot}`): PaxosEntry {
  const value = typeof content === 'string' ? Buffer.from(content) : encodeConfiguration(content);
  return { slot, ballot, value, digest: crc32Of(value) };
}

export const entries = (from: Slot, upTo: Slot, ballot: Ballot) => range(from, upTo).map((slot) => entry(slot, ballot));
export const slotsOf = (list: readonly { readonly slot: Slot }[]) => list.map(({ slot }) => slot);
export const requestId = (sequence: number, origin = 1) => ({ origin, boot: 1, sequence });

export function heartbeat(fields: Partial<Heartbeat> = {}): Heartbeat {
  const view = { promised: 0, believedLeader: 0, leaderBallot: 0, quorumConnected: true, configId: 1 };
  return { kind: 'heartbeat', sequence: 1, ...view, decidedUpTo: 0, appliedUpTo: 0, health: HEALTHY, ...fields };
}

/** The effects of one or more steps. */
class Effects {
  readonly all: readonly PaxosCoreEffect[];

  constructor(all: readonly PaxosCoreEffect[]) {
    this.all = all;
  }

  of<Kind extends PaxosCoreEffect['kind']>(kind: Kind) {
    return this.all.filter((effect): effect is Extract<PaxosCoreEffect, { kind: Kind }> => effect.kind === kind);
  }

  sent<Kind extends PeerMessage['kind']>(kind: Kind, only?: MemberSlot) {
    return this.of('send')
      .filter(({ to, message }) => message.kind === kind && (only ?? to) === to)
      .map(({ to, message, afterDurable }) => ({
        ...(message as Extract<PeerMessage, { kind: Kind }>),
        to,
        afterDurable,
      }));
  }

  get records() {
    return this.of('persist').map(({ record }) => record);
  }

  get events() {
    return this.of('event').map(({ event }) => event);
  }

  /** The values that were written as accepted. */
  get written(): string[] {
    return this.records.flatMap((record) => (record.kind === 'accepted' ? textOf(record) : []));
  }

  get delivered(): string[] {
    return this.of('deliver').map(textOf);
  }
}

export function textOf({ entry: { value } }: { readonly entry: PaxosEntry }): string {
  return isBarrier(value) ? 'barrier' : Buffer.from(value).toString();
}

export class LoneCore {
  readonly core: PaxosCore;
  nowMs = 1000;
  lastRecord = 0;
  /** The sequence of the core's latest heartbeat. */
  round = 0;

  constructor(
    recovered: Partial<RecoveredPaxosState> = {},
    options: Partial<PaxosCoreOptions> = {},
    broken: Partial<PaxosRules> = {},
  ) {
    const promised = Math.max(0, ...(recovered.accepted ?? []).map(({ ballot }) => ballot));
    const state = { promised, decidedUpTo: 0, accepted: [], faulty: [], ...recovered };
    this.core = new PaxosCore({ ...OPTIONS, ...options }, state, { ...PAXOS_RULES, ...broken });
  }

  get status() {
    return this.core.status(this.nowMs);
  }

  get ballot(): Ballot {
    return this.status.promised;
  }

  give(input: PaxosCoreInput): Effects {
    const effects = new Effects(this.core.step(input, this.nowMs));
    this.lastRecord = effects.of('persist').at(-1)?.sequence ?? this.lastRecord;
    this.round = effects.sent('heartbeat').at(-1)?.sequence ?? this.round;
    return effects;
  }

  hear(from: MemberSlot, message: PeerMessage): Effects {
    return this.give({ kind: 'message', from, message });
  }

  sync(upTo = this.lastRecord): Effects {
    return this.give({ kind: 'durable', upTo });
  }

  /** Ticks for this long. The members in `alive` send heartbeats and answer them. */
  run(ms: number, alive: readonly MemberSlot[] = [], view: Partial<Heartbeat> = {}): Effects {
    const steps = range(1, ms / TICK_MS).flatMap(() => {
      this.nowMs += TICK_MS;
      const ticked = this.give({ kind: 'tick' });
      return [ticked, ...alive.flatMap((member) => [this.hear(member, heartbeat(view)), this.reply(member)])];
    });
    return new Effects(steps.flatMap(({ all }) => all));
  }

  reply(from: MemberSlot, { sequence = this.round, promised = this.ballot, confirms = true } = {}): Effects {
    return this.hear(from, { kind: 'heartbeatReply', sequence, promised, decidedUpTo: 0, confirms });
  }

  /** A prepare from the ballot's owner. */
  prepare(ballot: Ballot, fromSlot = 1, configId = 1): Effects {
    return this.hear(ballotMemberSlot(ballot), { kind: 'prepare', ballot, fromSlot, configId });
  }

  /** An accept from the ballot's owner. */
  accept(ballot: Ballot, proposed: readonly PaxosEntry[], decidedUpTo = 0): Effects {
    return this.hear(ballotMemberSlot(ballot), { kind: 'accept', ballot, entries: proposed, decidedUpTo });
  }

  catchUp(from: MemberSlot, decided: readonly PaxosEntry[], fields: Partial<CatchUpEntries> = {}): Effects {
    const slots = { fromSlot: decided[0]?.slot ?? 1, decidedUpTo: decided.at(-1)?.slot ?? 0, snapshotSlot: 0 };
    return this.hear(from, { kind: 'catchUpEntries', entries: decided, ...slots, ...fields });
  }

  promise(from: MemberSlot, fields: Partial<PromiseMessage> = {}): Effects {
    const page = { fromSlot: 1, page: 0, last: true, entries: [], faulty: [], decidedUpTo: 0 };
    return this.hear(from, { kind: 'promise', ballot: this.ballot, ...page, ...fields });
  }

  accepted(from: MemberSlot, durableUpTo: Slot, { ballot = this.ballot, receivedUpTo = durableUpTo } = {}): Effects {
    return this.hear(from, { kind: 'accepted', ballot, durableUpTo, receivedUpTo });
  }

  propose(sequence: number, text = `p${sequence}`): Effects {
    return this.give({ kind: 'propose', request: requestId(sequence), value: Buffer.from(text) });
  }

  /** Makes the core a candidate that is connected with all members, and whose own promise is durable. */
  campaign(): this {
    this.hear(2, { kind: 'transferLeadership', ballot: this.ballot });
    this.sync();
    this.run(TICK_MS, this.#others);
    return this;
  }

  /** Makes the core the leader. The other members report nothing. */
  lead(): this {
    this.campaign();
    for (const member of this.#others) this.promise(member);
    return this;
  }

  /** Makes the core a leader whose barrier is decided and applied. With a blank log, it would propose no barrier. */
  establish(): this {
    this.lead().sync();
    const upTo = this.status.acceptedUpTo;
    for (const member of this.#others) this.accepted(member, upTo);
    this.give({ kind: 'applied', upTo });
    return this;
  }

  get #others(): MemberSlot[] {
    return this.status.peers.map(({ member }) => member);
  }
}

/** A leader that proposes new values at once, from slot 3 on. Its barrier is in slot 2. */
export function establishedLeader(options: Partial<PaxosCoreOptions> = {}): LoneCore {
  return new LoneCore({ decidedUpTo: 1 }, options).establish();
}

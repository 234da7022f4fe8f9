/**
 * Clients that take and renew locks, the clocks that expire their leases, and checks that each holder's belief is true.
 */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { Ballot, MemberSlot, Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { RequestId } from '../../cluster-node/shared/contract/cluster/peer.ts';
import { LeaseClock, type LeaseClockTimings } from '../../cluster-node/server/clients/lease-clock.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import type { EndedLock, LockAction } from './lock-table.ts';
import { encodeCommand, numberOf, type RegisterMachine } from './register-machine.ts';
import type { SeededWorld } from './world.ts';

interface Belief {
  readonly token: Slot;
  readonly untilMs: number;
}

/** Which locks the clients of the whole cluster believe they hold, and until when. */
export class LockBeliefs {
  readonly #beliefs = new Map<number, Belief>();

  /** A client was told that it has the lock. */
  onHeld(lock: number, belief: Belief, nowMs: number): void {
    const other = this.#beliefs.get(lock);
    if (other !== undefined && other.token !== belief.token) {
      if (other.untilMs > nowMs)
        throw new Violation('a lock has one holder', `lock ${lock}: tokens ${other.token} and ${belief.token}`);
      if (other.token > belief.token)
        throw new Violation('fencing tokens grow', `lock ${lock}: ${belief.token} after ${other.token}`);
    }
    if (belief.untilMs > (other?.untilMs ?? 0)) this.#beliefs.set(lock, belief);
  }

  /** Some node has executed the end of a lease. */
  onEnded({ lock, token }: EndedLock, nowMs: number): void {
    const belief = this.#beliefs.get(lock);
    if (belief?.token === token && belief.untilMs > nowMs)
      throw new Violation('a lease lasts its time', `lock ${lock}, token ${token}: ${belief.untilMs - nowMs} ms left`);
  }
}

interface Sent {
  readonly request: RequestId;
  readonly action: LockAction;
  readonly atMs: number;
}

export interface LockClientDeps {
  readonly world: SeededWorld;
  readonly member: MemberSlot;
  readonly random: Random;
  readonly nextRequest: () => RequestId;
  readonly propose: (request: RequestId, value: Uint8Array) => void;
}

interface Leadership {
  readonly ballot: Ballot;
  readonly leads: () => boolean;
}

const LOCKS = 3;
/** Shorter than the product's, like the leases, and so that more expiries race with renewals. */
export const LEASE_TIMES: LeaseClockTimings = { passMs: 20, graceMs: 600, extensionMs: { min: 300, max: 900 } };
const TELL_EVERY_MS = 100;
const GIVE_UP_MS = 3000;

/** One client of a node that wants a lock now and then, and the clock of that node. */
export class LockClient {
  readonly #deps: LockClientDeps;
  clock = new LeaseClock(LEASE_TIMES);
  /** Requests in flight, by sequence. */
  readonly #sent = new Map<number, Sent>();
  #held: { readonly lock: number; readonly lease: number; renewalsLeft: number } | null = null;
  #renewsAtMs = 0;
  #toldAtMs = 0;
  #ballot: Ballot = 0;

  constructor(deps: LockClientDeps) {
    this.#deps = deps;
  }

  /** The node has restarted. Its client may still believe that it has the lock, but no longer renews it. */
  reset(): void {
    this.clock = new LeaseClock(LEASE_TIMES);
    this.#sent.clear();
    this.#held = null;
  }

  /** Call this often. `localMs`: the node's clock. */
  tick(machine: RegisterMachine, leadership: Leadership, localMs: number): void {
    const { world } = this.#deps;
    const { lockTtlMs } = world.mix;
    if (lockTtlMs === null) return;
    if (world.control.restartsLeases && leadership.ballot !== this.#ballot) {
      this.clock = new LeaseClock(LEASE_TIMES);
      for (const lease of machine.locks.leases.all()) lease.reckoning = null;
    }
    this.#ballot = leadership.ballot;
    this.#endLeases(machine, leadership, localMs * world.control.leaseClockRate);
    if (world.nowMs - this.#toldAtMs >= TELL_EVERY_MS) this.#tellAges();
    if (!world.isCalm) this.#want(lockTtlMs);
  }

  /** Requests that waited too long. */
  giveUp(): RequestId[] {
    const old = [...this.#sent.values()].filter(({ atMs }) => this.#deps.world.nowMs > atMs + GIVE_UP_MS);
    for (const { request } of old) this.#sent.delete(request.sequence);
    return old.map(({ request }) => request);
  }

  /** The request was refused, or its outcome will never be known. */
  onGivenBack({ sequence }: RequestId): void {
    this.#sent.delete(sequence);
  }

  /** The machine has just carried it out. */
  onApplied(request: RequestId, machine: RegisterMachine): void {
    const { world, member, random } = this.#deps;
    const { ended } = machine.locks;
    if (ended !== null) world.locks.onEnded(ended, world.nowMs);
    const sent = request.origin === member ? this.#sent.get(request.sequence) : undefined;
    if (sent === undefined || sent.request.boot !== request.boot) return;
    this.#sent.delete(request.sequence);
    const { action, atMs } = sent;
    if (action.kind === 'take' && machine.locks.holder(action.lock)?.lease === numberOf(request)) {
      this.#held = { lock: action.lock, lease: numberOf(request), renewalsLeft: random.integer(0, 8) };
      this.#setRenewal(atMs, action.ttlMs);
      this.#believe(machine, atMs);
    }
    if (action.kind === 'renew' && action.lease === this.#held?.lease) this.#believe(machine, atMs);
  }

  /** They arrive at once, which is the worst case: any delay makes leases last longer. */
  #tellAges(): void {
    const { world, member } = this.#deps;
    this.#toldAtMs = world.nowMs;
    const ages = world.control.toldAges(this.clock.ages());
    for (const [to, peer] of world.receivers)
      if (to !== member && world.network.reaches(member, to)) peer.hearAges(ages);
  }

  #endLeases(machine: RegisterMachine, { ballot, leads }: Leadership, nowMs: number): void {
    const ends = this.clock.poll(machine.locks.leases, ballot, nowMs);
    if (ends.length === 0 || !leads() || [...this.#sent.values()].some(({ action }) => action.kind === 'end')) return;
    for (const { id, renewedAt } of ends) this.#send({ kind: 'end', lease: Number(id), renewedAt });
  }

  /** Takes a lock now and then, renews it a few times, and releases it by letting it expire. */
  #want(ttlMs: number): void {
    const { world, random } = this.#deps;
    const held = this.#held;
    if (held === null) {
      if (this.#sent.size === 0 && random.chance(0.3))
        this.#send({ kind: 'take', lock: random.integer(1, LOCKS), ttlMs });
    } else if (world.nowMs > this.#renewsAtMs) {
      if (held.renewalsLeft-- > 0) this.#send({ kind: 'renew', lease: held.lease });
      else this.#held = null;
      this.#setRenewal(world.nowMs, ttlMs);
    }
  }

  /** Often at the last moment, when a clock may already be proposing the lease's end. */
  #setRenewal(lastMs: number, ttlMs: number): void {
    this.#renewsAtMs = lastMs + ttlMs * this.#deps.random.between(0.3, 1.1);
  }

  /** The client holds the lock for the lease's time from its request, minus the possible clock drift. */
  #believe(machine: RegisterMachine, askedAtMs: number): void {
    const { world } = this.#deps;
    const { lockTtlMs, driftRatio } = world.mix;
    const held = this.#held;
    const holder = held === null ? null : machine.locks.holder(held.lock);
    const untilMs = askedAtMs + (lockTtlMs ?? 0) * (1 - driftRatio);
    // An answer may come so late that the time is over.
    if (held === null || holder?.lease !== held.lease || untilMs <= world.nowMs) {
      this.#held = null;
      return;
    }
    world.locks.onHeld(held.lock, { token: holder.token, untilMs }, world.nowMs);
    world.count('heldLock');
  }

  #send(action: LockAction): void {
    const { world, nextRequest, propose } = this.#deps;
    const request = nextRequest();
    this.#sent.set(request.sequence, { request, action, atMs: world.nowMs });
    propose(request, encodeCommand({ request, action }, 0));
  }
}

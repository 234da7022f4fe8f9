/**
 * The clients of one node, and their unanswered requests since its last restart. What they see goes into the history of
 * the whole cluster, which must be linearizable. A request whose node died or that timed out has an unknown outcome.
 */
import type { MemberSlot, Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { RequestId } from '../../cluster-node/shared/contract/cluster/peer.ts';
import type { SimulatedClientOperation } from '../../cluster-node/programs/simulator/world.ts';
import { LockClient } from './locks.ts';
import { encodeCommand, numberOf, type RegisterMachine } from './register-machine.ts';
import type { SeededWorld } from './world.ts';

const FIRST_LOCK_STREAM = 1000;

interface Waiting {
  readonly request: RequestId;
  readonly visibleAtInvocation: Slot;
  readonly deliveredAtInvocation: Slot;
  readonly operation: SimulatedClientOperation;
  /** Set once a read may be answered at that applied slot. */
  readSlot: Slot | null;
}

export class Clients {
  acknowledged = 0;
  readsAnswered = 0;
  /** Requests of the liveness phase that were refused because there was no leader. */
  refusedInCalm = 0;
  readonly #waiting = new Map<number, Waiting>();
  #sequence = 0;
  #life = 0;
  readonly locks: LockClient;
  readonly #world: SeededWorld;
  readonly #member: MemberSlot;

  constructor(world: SeededWorld, member: MemberSlot, propose: (request: RequestId, value: Uint8Array) => void) {
    this.#world = world;
    this.#member = member;
    const random = world.stream(FIRST_LOCK_STREAM + member);
    this.locks = new LockClient({ world, member, random, nextRequest: () => this.#nextWrite(), propose });
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** The node has restarted: the outcomes of earlier requests will never be known. */
  reset(life: number): void {
    this.#life = life;
    this.#sequence = 0;
    this.#waiting.clear();
    this.locks.reset();
  }

  write(key: number, fillBytes: number): { readonly request: RequestId; readonly value: Uint8Array } {
    const request = this.#nextWrite();
    const value = encodeCommand({ request, action: { kind: 'write', key } }, fillBytes);
    this.#wait(request, { key, writes: numberOf(request) });
    return { request, value };
  }

  read(key: number): RequestId {
    const request = this.nextRequest();
    this.#wait(request, { key, writes: null });
    return request;
  }

  /** Requests that waited too long; their clients are gone. */
  giveUp(): RequestId[] {
    const old = this.locks.giveUp();
    for (const { request, operation } of this.#waiting.values()) {
      if (this.#world.nowMs - operation.calledAtMs < this.#world.habits.patienceMs) break;
      old.push(request);
    }
    for (const { sequence } of old) this.#waiting.delete(sequence);
    return old;
  }

  /** The machine has carried out this request in this slot. */
  onApplied(request: RequestId, slot: Slot, machine: RegisterMachine): void {
    this.locks.onApplied(request, machine);
    if (request.origin !== this.#member || request.boot !== this.#life) return;
    const waiting = this.#waiting.get(request.sequence);
    if (waiting === undefined) return;
    this.#waiting.delete(request.sequence);
    this.acknowledged += 1;
    waiting.operation.returned = { atMs: this.#world.nowMs, value: 0 };
    this.#world.checker.onVisible(slot);
  }

  onReadReady(request: RequestId, readSlot: Slot, machine: RegisterMachine): void {
    const waiting = this.#waiting.get(request.sequence);
    if (waiting === undefined || request.boot !== this.#life) return;
    this.#world.checker.onReadReady(this.#member, readSlot, waiting.deliveredAtInvocation);
    waiting.readSlot = readSlot;
    this.#answerRead(waiting, machine);
  }

  /** The machine advanced: answers the reads that waited for it. */
  answerReads(machine: RegisterMachine): void {
    for (const waiting of this.#waiting.values()) if (waiting.readSlot !== null) this.#answerRead(waiting, machine);
  }

  onRefused(request: RequestId, reason: 'busy' | 'noLeader'): void {
    this.locks.onGivenBack(request);
    this.#world.checker.onRefused(request);
    const waiting = this.#waiting.get(request.sequence);
    if (waiting === undefined) return;
    this.#waiting.delete(request.sequence);
    waiting.operation.isRefused = true;
    if (reason === 'noLeader' && waiting.operation.calledAtMs >= this.#world.calmSinceMs) this.refusedInCalm += 1;
  }

  /** The request may be inside a snapshot, so its outcome is unknown. */
  onLost(request: RequestId): void {
    this.locks.onGivenBack(request);
    this.#waiting.delete(request.sequence);
  }

  #answerRead({ request, readSlot, operation, visibleAtInvocation }: Waiting, machine: RegisterMachine): void {
    const { control, checker, nowMs } = this.#world;
    const { appliedUpTo } = machine;
    if (readSlot === null || (appliedUpTo < readSlot && !control.readsBeforeApplied)) return;
    this.#waiting.delete(request.sequence);
    this.readsAnswered += 1;
    operation.returned = { atMs: nowMs, value: machine.get(operation.key) };
    checker.onRead(this.#member, appliedUpTo, visibleAtInvocation);
    checker.onVisible(appliedUpTo);
  }

  nextRequest(): RequestId {
    this.#sequence += 1;
    return { origin: this.#member, boot: this.#life, sequence: this.#sequence };
  }

  #nextWrite(): RequestId {
    const request = this.nextRequest();
    this.#world.checker.onWriteSent(request);
    return request;
  }

  #wait(request: RequestId, { key, writes }: { key: number; writes: number | null }): void {
    const { checker, nowMs, history } = this.#world;
    const client = numberOf(request);
    const operation: SimulatedClientOperation = {
      client,
      key,
      writes,
      calledAtMs: nowMs,
      returned: null,
      isRefused: false,
    };
    history.push(operation);
    const { visibleUpTo: visibleAtInvocation, deliveredUpTo: deliveredAtInvocation } = checker;
    this.#waiting.set(request.sequence, {
      request,
      visibleAtInvocation,
      deliveredAtInvocation,
      operation,
      readSlot: null,
    });
  }
}

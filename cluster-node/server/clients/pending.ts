/** Client calls that wait at this node: operations until they are applied here, reads until this node has caught up. */
import { type ClientCall, NodeUnavailableError } from '../api/backend/backend.ts';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { NumberMap } from '../../shared/basics/number-map.ts';
import type { KvOperationResult } from '../../kv/execute.ts';

/** No client waits longer than this for a read. */
const READ_LIFE_MS = 10_000;

type UnavailableReason = NodeUnavailableError['reason'];

/** Minimum time between two scans for overdue calls: on an overloaded node a scan takes milliseconds. */
const RECHECK_MS = 100;

/** Values by sequence number, each with a deadline. A timer for each would be the most expensive part of a single waiting call. */
class Dated<Value extends { readonly deadlineMs: number }> extends NumberMap<Value> {
  /** Lower bound of all deadlines. */
  #earliestMs = Infinity;
  #checkedAtMs = -Infinity;

  override set(sequence: number, value: Value): void {
    this.#earliestMs = Math.min(this.#earliestMs, value.deadlineMs);
    super.set(sequence, value);
  }

  /** Sequence numbers whose deadline has passed; empty if the last scan was too recent. */
  overdue(nowMs: number): number[] {
    if (nowMs < this.#earliestMs || nowMs < this.#checkedAtMs + RECHECK_MS) return [];
    this.#checkedAtMs = nowMs;
    const overdue: number[] = [];
    this.#earliestMs = Infinity;
    for (const sequence of this.keys()) {
      const { deadlineMs } = this.get(sequence) as Value;
      if (deadlineMs <= nowMs) overdue.push(sequence);
      else this.#earliestMs = Math.min(this.#earliestMs, deadlineMs);
    }
    return overdue;
  }
}

interface Waiting<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: Error) => void;
  readonly deadlineMs: number;
  /** Until then a read is repeated when it finds no leader, and an abandoned write waits for its result. */
  readonly waitsUntilMs: number;
  /** The error that a read gets at its deadline. */
  readonly obstacle: 'timeout' | 'noLeader';
  readonly client: ClientCall | undefined;
  /** A write that is not sent any more. A copy that has left this node may still be applied. */
  readonly isAbandoned: boolean;
}

/** Waiting calls by sequence number. Sequence numbers only ascend. */
class WaitingCalls<T> {
  readonly #calls = new Dated<Waiting<T>>();
  /** All calls with a lower number have finished or were abandoned. */
  #first = 0;
  #last = 0;

  get size(): number {
    return this.#calls.size;
  }
  /** Lowest sequence number that is still wanted; undefined when none is. */
  get first(): number | undefined {
    if (this.#calls.size === 0) return undefined;
    for (; this.#first <= this.#last; this.#first += 1) if (this.isWanted(this.#first)) return this.#first;
    return undefined;
  }

  has(sequence: number): boolean {
    return this.#calls.has(sequence);
  }

  get(sequence: number): Waiting<T> | undefined {
    return this.#calls.get(sequence);
  }

  isWanted(sequence: number): boolean {
    return this.#calls.get(sequence)?.isAbandoned === false;
  }

  add(sequence: number, times: Pick<Waiting<T>, 'deadlineMs' | 'waitsUntilMs'>, client?: ClientCall): Promise<T> {
    const { deadlineMs, waitsUntilMs } = times;
    if (this.#calls.size === 0) this.#first = sequence;
    if (sequence < this.#first) throw new Error(`call ${sequence} comes after call ${this.#first}`);
    this.#last = sequence;
    return new Promise<T>((resolve, reject) => {
      this.#calls.set(sequence, {
        resolve,
        reject,
        deadlineMs,
        waitsUntilMs,
        obstacle: 'timeout',
        client,
        isAbandoned: false,
      });
    });
  }

  /** Returns whether the call was wanted until now. */
  abandon(sequence: number): boolean {
    const call = this.#calls.get(sequence);
    if (call === undefined || call.isAbandoned) return false;
    this.#calls.set(sequence, { ...call, deadlineMs: call.waitsUntilMs, isAbandoned: true });
    return true;
  }

  /** The call has found no leader. Returns whether it keeps waiting for a leader. */
  keepWaiting(sequence: number, nowMs: number): boolean {
    const call = this.#calls.get(sequence);
    if (call === undefined || nowMs >= call.waitsUntilMs) return false;
    this.#calls.set(sequence, { ...call, deadlineMs: call.waitsUntilMs, obstacle: 'noLeader' });
    return true;
  }

  /** Has no effect on a call that has ended; nor has `reject`. */
  resolve(sequence: number, value: T): void {
    this.#take(sequence)?.resolve(value);
  }

  reject(sequence: number, reason: UnavailableReason, mayHaveHappened: boolean): void {
    this.#take(sequence)?.reject(new NodeUnavailableError(reason, mayHaveHappened));
  }

  rejectAll(reason: UnavailableReason, mayHaveHappened: boolean): void {
    for (const sequence of this.#calls.keys()) this.reject(sequence, reason, mayHaveHappened);
  }

  overdue(nowMs: number): number[] {
    return this.#calls.overdue(nowMs);
  }

  #take(sequence: number): Waiting<T> | undefined {
    const call = this.#calls.get(sequence);
    this.#calls.delete(sequence);
    return call;
  }
}

/** One read-index request to the leader, and the reads that wait for its answer. */
interface SharedRead {
  readonly readers: number[];
  readonly deadlineMs: number;
}

export interface PendingClientCallsDeps {
  /** Monotonic milliseconds. */
  nowMs(): number;
  /** The core must not send the request any more. */
  abandon(sequence: number): void;
  startRead(sequence: number): void;
  onWriteFailed(reason: UnavailableReason): void;
  /** While this is false, answers wait for `release`. */
  mayAnswer(): boolean;
}

export class PendingClientCalls {
  readonly #deps: PendingClientCallsDeps;
  readonly #proposals = new WaitingCalls<KvOperationResult>();
  readonly #reads = new WaitingCalls<void>();
  /** Results that may not be returned yet. */
  readonly #withheld = new Map<number, KvOperationResult>();
  #nextSequence = 1;
  /** Shared reads by the sequence number of the request to the leader. */
  readonly #sharedReads = new Dated<SharedRead>();
  /** Reads that are answered once the slot is applied here; some may have ended. */
  #awaited: { readonly slot: Slot; readonly readers: readonly number[] }[] = [];
  /**
   * The read-index request that new reads join. They can join until the core takes it, because only then is its slot
   * determined.
   */
  #sharedRead: number | null = null;
  /** The sequence number of the last `ownRead`. */
  #ownRead = 0;

  constructor(deps: PendingClientCallsDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#proposals.size + this.#reads.size - Number(this.#reads.has(this.#ownRead));
  }

  /** A number for a proposal, and the number below which all proposals of this run have finished or were abandoned. */
  next(): { sequence: number; acknowledgedBelow: number } {
    const sequence = this.#nextSequence++;
    return { sequence, acknowledgedBelow: this.#proposals.first ?? sequence };
  }

  /**
   * The proposal is abandoned when its client leaves, or at the client's deadline. If it was already sent, the promise
   * still waits for its result: the caller may have to undo the write, and holds the client's budget while the cluster
   * works on it.
   */
  proposal(sequence: number, timeoutMs: number, client?: ClientCall): Promise<KvOperationResult> {
    const nowMs = this.#deps.nowMs();
    const waitsUntilMs = nowMs + timeoutMs;
    const deadlineMs = Math.min(waitsUntilMs, client?.deadlineMs ?? Infinity);
    const result = this.#proposals.add(sequence, { deadlineMs, waitsUntilMs }, client);
    if (client === undefined) return result;
    client.proposal = sequence;
    client.onDeparture = this.#abandon;
    if (client.departure !== null || deadlineMs <= nowMs) this.#abandon(sequence);
    return result;
  }

  /** Whether the proposal may still be sent. */
  isWanted(sequence: number): boolean {
    return this.#proposals.isWanted(sequence);
  }

  /** One request to the leader serves every read that starts before the core takes it (`readTaken`). */
  read(timeoutMs: number, leaderWaitMs = 0): Promise<void> {
    const sequence = this.#nextSequence++;
    const nowMs = this.#deps.nowMs();
    this.#joinRead(sequence, sequence);
    return this.#reads.add(sequence, { deadlineMs: nowMs + timeoutMs, waitsUntilMs: nowMs + leaderWaitMs });
  }

  /** A read for the node itself, one at a time. It is not in `size`, where it would look like a client that waits. */
  ownRead(timeoutMs: number): Promise<void> {
    this.#ownRead = this.#nextSequence;
    return this.read(timeoutMs);
  }

  /** Ends overdue calls. The interval between calls to this is the precision of the deadlines. */
  expire(): void {
    const nowMs = this.#deps.nowMs();
    for (const sequence of this.#proposals.overdue(nowMs)) {
      this.#abandon(sequence);
      if (nowMs < (this.#proposals.get(sequence)?.waitsUntilMs ?? Infinity)) continue;
      this.#proposals.reject(sequence, 'timeout', true);
      this.#withheld.delete(sequence);
      this.#deps.onWriteFailed('timeout');
    }
    for (const sequence of this.#reads.overdue(nowMs))
      this.#reads.reject(sequence, this.#reads.get(sequence)?.obstacle ?? 'timeout', false);
    for (const sequence of this.#sharedReads.overdue(nowMs)) {
      this.#takeReaders(sequence);
      this.#deps.abandon(sequence);
    }
  }

  /** An operation of this node was applied. */
  applied(sequence: number, result: KvOperationResult): void {
    if (this.#deps.mayAnswer()) this.#proposals.resolve(sequence, result);
    else if (this.#proposals.has(sequence)) this.#withheld.set(sequence, result);
  }

  /** Gives the answers that were held back. */
  release(appliedUpTo: Slot): void {
    for (const [sequence, result] of this.#withheld) this.#proposals.resolve(sequence, result);
    this.#withheld.clear();
    this.appliedUpTo(appliedUpTo);
  }

  /** The core takes the shared request now; later reads need another. */
  readTaken(): void {
    this.#sharedRead = null;
  }

  readReady(sequence: number, slot: Slot): void {
    // Drop entries whose reads have all ended, which happens when this node is too far behind to reach their slot in time.
    while (this.#awaited[0]?.readers.every((reader) => !this.#reads.has(reader))) this.#awaited.shift();
    this.#awaited.push({ slot, readers: this.#takeReaders(sequence) });
  }

  refused(sequence: number, reason: 'busy' | 'noLeader'): void {
    this.#refuseProposal(sequence, reason);
    for (const reader of this.#takeReaders(sequence)) {
      const isKept = reason === 'noLeader' && this.#reads.keepWaiting(reader, this.#deps.nowMs());
      if (isKept) this.#joinRead(reader, this.#nextSequence++);
      else this.#reads.reject(reader, reason, false);
    }
  }

  /** Whether the operation was applied will never be known here. */
  lost(sequence: number): void {
    this.#proposals.reject(sequence, 'timeout', true);
  }

  /** Answers the reads that waited for slots up to this one. */
  appliedUpTo(slot: Slot): void {
    if (!this.#awaited.some((read) => read.slot <= slot) || !this.#deps.mayAnswer()) return;
    const awaited = this.#awaited;
    this.#awaited = awaited.filter((read) => read.slot > slot);
    for (const read of awaited)
      if (read.slot <= slot) for (const reader of read.readers) this.#reads.resolve(reader, undefined);
  }

  stop(): void {
    this.#withheld.clear();
    this.#proposals.rejectAll('stopping', true);
    this.#reads.rejectAll('stopping', false);
    for (const sequence of this.#sharedReads.keys()) this.#takeReaders(sequence);
  }

  readonly #abandon = (sequence: number): void => {
    if (this.#proposals.abandon(sequence)) this.#deps.abandon(sequence);
  };

  #refuseProposal(sequence: number, obstacle: 'busy' | 'noLeader'): void {
    const proposal = this.#proposals.get(sequence);
    if (proposal === undefined) return;
    const reason = proposal.isAbandoned && obstacle === 'busy' ? 'timeout' : obstacle;
    // A write that its client cancelled before the deadline does not count as failed, unless there was no leader.
    if (reason !== 'timeout' || proposal.client?.departure !== 'cancelled') this.#deps.onWriteFailed(reason);
    this.#proposals.reject(sequence, reason, false);
  }

  /** `sequence` numbers the request to the leader, if a new one is needed. */
  #joinRead(reader: number, sequence: number): void {
    const shared = this.#sharedRead === null ? undefined : this.#sharedReads.get(this.#sharedRead);
    if (shared !== undefined) {
      shared.readers.push(reader);
      return;
    }
    this.#sharedRead = sequence;
    this.#sharedReads.set(sequence, { readers: [reader], deadlineMs: this.#deps.nowMs() + READ_LIFE_MS });
    this.#deps.startRead(sequence);
  }

  #takeReaders(sequence: number): readonly number[] {
    const readers = this.#sharedReads.get(sequence)?.readers ?? [];
    this.#sharedReads.delete(sequence);
    return readers;
  }
}

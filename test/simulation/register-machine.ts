/**
 * A replicated machine small enough to run millions of times: a few registers, each of which holds the number of the request that
 * wrote it last. Like the product's, it applies a request once, however often it was decided.
 */
import type { Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import { type Barrier, decodeBarrier, isBarrier } from '../../cluster-node/shared/contract/cluster/barrier.ts';
import type { RequestId } from '../../cluster-node/shared/contract/cluster/peer.ts';
import { type LockAction, type LockState, LockTable, NO_LOCKS } from './lock-table.ts';

const HEADER_BYTES = 12;
const LOCK_BYTES = 16;
const COMMAND = 1;
const lockActions = ['take', 'renew', 'end'] as const;

export interface Command {
  readonly request: RequestId;
  readonly action: { readonly kind: 'write'; readonly key: number } | LockAction;
}

/** A command as bytes to propose, with `fillBytes` of padding. */
export function encodeCommand({ action, request }: Command, fillBytes: number): Uint8Array {
  const isWrite = action.kind === 'write';
  const value = new Uint8Array(HEADER_BYTES + (isWrite ? 0 : LOCK_BYTES) + fillBytes);
  value[0] = COMMAND;
  if (isWrite) value[1] = action.key;
  else {
    value[3] = lockActions.indexOf(action.kind) + 1;
    const [first, second] = numbersOf(action);
    const view = new DataView(value.buffer);
    view.setFloat64(HEADER_BYTES, first);
    view.setFloat64(HEADER_BYTES + 8, second);
  }
  write32(value, 4, request.boot);
  value[2] = request.origin;
  write32(value, 8, request.sequence);
  return value;
}

/** null for a no-op and for any value that is not a client's command. */
export function decodeCommand(value: Uint8Array): Command | null {
  if (value.length < HEADER_BYTES || value[0] !== COMMAND || isBarrier(value)) return null;
  const request = { origin: value[2] as number, boot: read32(value, 4), sequence: read32(value, 8) };
  const kind = lockActions[(value[3] as number) - 1];
  return { request, action: kind === undefined ? { kind: 'write', key: value[1] as number } : lockAction(kind, value) };
}

function numbersOf(action: LockAction): readonly [number, number] {
  switch (action.kind) {
    case 'take':
      return [action.lock, action.ttlMs];
    case 'renew':
      return [action.lease, 0];
    case 'end':
      return [action.lease, action.renewedAt];
  }
}

function lockAction(kind: LockAction['kind'], value: Uint8Array): LockAction {
  const view = new DataView(value.buffer, value.byteOffset);
  const first = view.getFloat64(HEADER_BYTES);
  const second = view.getFloat64(HEADER_BYTES + 8);
  switch (kind) {
    case 'take':
      return { kind, lock: first, ttlMs: second };
    case 'renew':
      return { kind, lease: first };
    case 'end':
      return { kind, lease: first, renewedAt: second };
  }
}

/** A unique number for one request of one run of one member. */
export function numberOf({ origin, boot, sequence }: RequestId): number {
  return (boot * 64 + origin) * 0x1000000 + sequence;
}

/** How a request that was already decided is handled. All but the first are for negative controls. */
export type RetriedRequests = 'ignored' | 'applied' | 'applied in silence';

export interface MachineRules {
  readonly retriedRequests: RetriedRequests;
  /** A lease ends when a clock says so, even if the log has renewed it since. */
  readonly endsRenewedLeases: boolean;
}

export interface MachineSnapshot {
  readonly appliedUpTo: Slot;
  readonly registers: ReadonlyMap<number, number>;
  readonly applied: ReadonlySet<number>;
  readonly locks: LockState;
  readonly hash: number;
  readonly barrier: Barrier | null;
}

export class RegisterMachine {
  appliedUpTo: Slot = 0;
  /** Equal on all nodes at equal `appliedUpTo`. */
  hash = 0;
  barrier: Barrier | null = null;
  #registers = new Map<number, number>();
  #applied = new Set<number>();
  locks: LockTable;
  readonly #rules: MachineRules;

  constructor(rules: MachineRules) {
    this.#rules = rules;
    this.locks = new LockTable(NO_LOCKS, rules.endsRenewedLeases);
  }

  /** The number of the request that wrote this register last; 0 before the first. */
  get(key: number): number {
    return this.#registers.get(key) ?? 0;
  }

  /** Executes the next slot. Returns the request it carried out, null when there is none or it was carried out before. */
  apply(slot: Slot, value: Uint8Array): RequestId | null {
    if (slot !== this.appliedUpTo + 1) throw new Error(`slot ${slot} cannot follow slot ${this.appliedUpTo}`);
    this.appliedUpTo = slot;
    this.barrier = decodeBarrier(value) ?? this.barrier;
    const command = decodeCommand(value);
    if (command === null) return null;
    const number = numberOf(command.request);
    const isRetried = this.#applied.has(number);
    const { retriedRequests } = this.#rules;
    if (isRetried && retriedRequests === 'ignored') return null;
    const { request, action } = command;
    let outcome = 0;
    if (action.kind === 'write') this.#registers.set(action.key, number);
    else outcome = this.locks.apply(slot, number, action);
    if (isRetried && retriedRequests === 'applied in silence') return null;
    this.#applied.add(number);
    this.hash = Math.imul(this.hash ^ number ^ (number / 0x1000000) ^ outcome, 0x01000193) | 0;
    return request;
  }

  snapshot(): MachineSnapshot {
    return {
      appliedUpTo: this.appliedUpTo,
      registers: new Map(this.#registers),
      applied: new Set(this.#applied),
      locks: this.locks.state(),
      hash: this.hash,
      barrier: this.barrier,
    };
  }

  restore({ appliedUpTo, registers, applied, locks, hash, barrier }: MachineSnapshot): void {
    this.appliedUpTo = appliedUpTo;
    this.hash = hash;
    this.barrier = barrier;
    this.#registers = new Map(registers);
    this.#applied = new Set(applied);
    this.locks = new LockTable(locks, this.#rules.endsRenewedLeases);
  }
}

function write32(bytes: Uint8Array, at: number, value: number): void {
  for (let byte = 0; byte < 4; byte++) bytes[at + byte] = (value >>> (24 - 8 * byte)) & 0xff;
}

function read32(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let byte = 0; byte < 4; byte++) value = value * 256 + (bytes[at + byte] as number);
  return value;
}

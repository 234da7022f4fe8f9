/**
 * The values that the simulated nodes have decided, and the state after each slot. All nodes share this log, so a
 * node's state machine is just its applied slot, and a conflicting decision is caught at once.
 */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { type Barrier, decodeBarrier, isBarrier } from '../../shared/contract/cluster/barrier.ts';
import {
  type Configuration,
  decodeConfiguration,
  isConfigurationValue,
} from '../../shared/contract/cluster/configuration.ts';
import type { PaxosEntry } from '../../shared/contract/cluster/peer.ts';
import { Violation } from './violation.ts';

const WRITE = 1;

interface SlotState {
  readonly value: Uint8Array;
  /** The number of the write that took effect in this slot; null if none did. */
  readonly write: number | null;
  /** For each key, the number of its last write. */
  readonly registers: ReadonlyMap<number, number>;
  /** In force from the next slot on. */
  readonly configuration: Configuration;
  readonly barrier: Barrier | null;
}

/** `number` is unique in the cluster. */
export function encodeSimulatedWrite(key: number, number: number): Uint8Array {
  const value = Buffer.of(WRITE, key, 0, 0, 0, 0);
  value.writeUInt32BE(number, 2);
  return value;
}

export class DecidedLog {
  readonly #states: SlotState[];
  /** The slot of each write. A write that is decided twice takes effect once. */
  readonly #written = new Map<number, Slot>();

  constructor(configuration: Configuration) {
    this.#states = [{ value: new Uint8Array(), write: null, registers: new Map(), configuration, barrier: null }];
  }

  /** Throws Violation for a slot that no node has decided. */
  after(slot: Slot = this.#states.length - 1): SlotState {
    const state = this.#states[slot];
    if (state === undefined) throw new Violation('delivery in order', `slot ${slot} was skipped`);
    return state;
  }

  /** The slot in which a write took effect. null: it has not. */
  slotOf(write: number): Slot | null {
    return this.#written.get(write) ?? null;
  }

  /** Throws Violation if the slot was decided with another value. */
  learn({ slot, value }: PaxosEntry): void {
    const known = (this.#states[slot] ??= this.#apply(this.after(slot - 1), value));
    if (Buffer.compare(known.value, value) !== 0) throw new Violation('one chosen value per slot', `slot ${slot}`);
  }

  #apply(before: SlotState, value: Uint8Array): SlotState {
    const unchanged = { ...before, value, write: null, barrier: decodeBarrier(value) ?? before.barrier };
    if (isConfigurationValue(value)) {
      const configuration = decodeConfiguration(value);
      return configuration.configId === before.configuration.configId + 1 ? { ...unchanged, configuration } : unchanged;
    }
    const bytes = Buffer.from(value);
    const write = bytes[0] === WRITE && !isBarrier(value) ? bytes.readUInt32BE(2) : null;
    if (write === null || this.#written.has(write)) return unchanged;
    this.#written.set(write, this.#states.length);
    return { ...unchanged, write, registers: new Map(before.registers).set(bytes.readUInt8(1), write) };
  }
}

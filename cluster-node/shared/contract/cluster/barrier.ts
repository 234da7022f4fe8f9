/**
 * A leader's first entry after the slots that it recovered. It records that no lower ballot can choose a value in any
 * later slot, so later leaders discard what deposed leaders left there (docs/internals/adr/0030-barriers.md).
 *
 * A barrier is encoded as a command (kv/command.ts) from origin 0, which is no member. Its request number is below its own
 * `acknowledgedBelow`, so the machine skips it as a duplicate, but keeps that number in its sessions and snapshots.
 */
import { crc32Of } from '../../basics/digest.ts';
import type { Ballot } from './ballot.ts';

export interface Barrier {
  /** See `generationKeyOf`. It is the `boot` of the command. */
  readonly generationKey: number;
  /** The ballot of the leader that first proposed it. It is the `acknowledgedBelow` of the command. */
  readonly ballot: Ballot;
}

export const BARRIER_ORIGIN = 0;

/** Command format 1, an empty transaction, and the origin. */
const PREFIX = [1, 3, 0, BARRIER_ORIGIN];
const NUMBER_BYTES = 6;
const GENERATION_AT = 4;
const BALLOT_AT = 16;
const BARRIER_BYTES = 22;
const MAX_NUMBER = 256 ** NUMBER_BYTES - 1;

/** Distinguishes a generation's own barriers from those in its seed, because ballots restart in each generation. */
export function generationKeyOf(generationId: string): number {
  return crc32Of(Uint8Array.from(generationId, (character) => character.charCodeAt(0)));
}

export function encodeBarrier({ generationKey, ballot }: Barrier): Uint8Array {
  const value = new Uint8Array(BARRIER_BYTES);
  value.set(PREFIX);
  putNumber(value, GENERATION_AT, generationKey);
  // Capping is safe: a lower ballot only discards fewer values.
  putNumber(value, BALLOT_AT, Math.min(ballot, MAX_NUMBER));
  return value;
}

export function isBarrier(value: Uint8Array): boolean {
  return value.length === BARRIER_BYTES && PREFIX.every((byte, at) => value[at] === byte);
}

/** null for any other value. */
export function decodeBarrier(value: Uint8Array): Barrier | null {
  return isBarrier(value)
    ? { generationKey: numberAt(value, GENERATION_AT), ballot: numberAt(value, BALLOT_AT) }
    : null;
}

function putNumber(bytes: Uint8Array, start: number, number: number): void {
  for (let at = 0; at < NUMBER_BYTES; at++) bytes[start + at] = Math.floor(number / 256 ** (NUMBER_BYTES - 1 - at));
}

function numberAt(bytes: Uint8Array, start: number): number {
  return bytes.subarray(start, start + NUMBER_BYTES).reduce((number, byte) => number * 256 + byte, 0);
}

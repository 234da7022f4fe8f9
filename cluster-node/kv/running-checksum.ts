/**
 * The running checksum of the chosen log: 53 bits that every command changes. It is made only of what a snapshot holds, so
 * a node has it also after it began with a snapshot. Nodes compare it, so it must never change.
 */

/** The range of the checksum's low bits. The high bits hold the hash of the key changes. */
const REST = 2 ** 21;

/** `rest` mixes everything besides the keys. */
export function runningChecksum(changesHash: number, rest: number): number {
  return changesHash * REST + (rest >>> 11);
}

/** Mixes an integer of up to 53 bits into a 32-bit hash. */
export function mixHash(hash: number, number: number): number {
  const low = Math.imul(hash ^ number, 0x9e3779b1);
  const both = Math.imul(low ^ (low >>> 15) ^ (number / 2 ** 32), 0x85ebca6b);
  return both ^ (both >>> 13);
}

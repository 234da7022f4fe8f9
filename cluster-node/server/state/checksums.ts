/** The running checksums of the slots that this node applied last, so that it can be compared with a node that is behind. */
import { crc32 } from 'node:zlib';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';

const CHECKSUM_SLOTS_KEPT = 65_536;
/** The file has a CRC-32, the first slot and the checksums, each as a little-endian double. */
const NUMBER_BYTES = 8;

export class LogChecksums {
  readonly #ring: Float64Array;
  #first: Slot = 0;
  #last: Slot = -1;

  constructor(slotsKept = CHECKSUM_SLOTS_KEPT) {
    this.#ring = new Float64Array(slotsKept);
  }

  get lastSlot(): Slot {
    return this.#last;
  }

  /** If `slot` does not follow the last slot, a snapshot has replaced the state, and earlier checksums are dropped. */
  note(slot: Slot, checksum: number): void {
    if (slot !== this.#last + 1) this.#first = slot;
    else if (slot - this.#first === this.#ring.length) this.#first += 1;
    this.#last = slot;
    this.#ring[slot % this.#ring.length] = checksum;
  }

  /** null: the slot is not applied yet, or was too long ago. */
  at(slot: Slot): number | null {
    return slot < this.#first || slot > this.#last ? null : (this.#ring[slot % this.#ring.length] as number);
  }

  /** For the next start, which cannot compute the checksums of the slots that a snapshot covers. */
  encode(): Buffer {
    const bytes = Buffer.alloc((this.#last - this.#first + 3) * NUMBER_BYTES);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    view.setFloat64(NUMBER_BYTES, this.#first, true);
    for (let slot = this.#first; slot <= this.#last; slot++)
      view.setFloat64((slot - this.#first + 2) * NUMBER_BYTES, this.at(slot) as number, true);
    view.setFloat64(0, crc32(bytes.subarray(NUMBER_BYTES)), true);
    return bytes;
  }

  /** Begins at a snapshot. The saved checksums are reused if they are intact and lead to exactly this state. */
  begin(slot: Slot, checksum: number, saved: Buffer | null): void {
    const numbers = numbersIn(saved ?? Buffer.alloc(0));
    const earlier = numbers.subarray(1);
    const first = numbers[0] ?? Number.POSITIVE_INFINITY;
    this.#last = Number.NEGATIVE_INFINITY;
    if (earlier[slot - first] === checksum)
      for (let at = first; at < slot; at++) this.note(at, earlier[at - first] as number);
    this.note(slot, checksum);
  }
}

function numbersIn(bytes: Buffer): Float64Array {
  const rest = bytes.subarray(NUMBER_BYTES);
  const isIntact = bytes.length > 0 && bytes.length % NUMBER_BYTES === 0 && bytes.readDoubleLE(0) === crc32(rest);
  // Nodes run on little-endian hosts only.
  return new Float64Array(new Uint8Array(isIntact ? rest : []).buffer);
}

/** Values of a log as a stream, for another computer. Each is: slot u64, length u32, CRC-32 u32, value; little-endian. */
import { createReadStream } from 'node:fs';
import { crc32 } from 'node:zlib';
import { ByteQueue } from '../../../shared/formats/byte-queue.ts';
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import type { SlotRange } from '../../../shared/contract/cluster/salvage.ts';
import { readSafeInteger, writeSafeInteger } from '../../../storage/safe-integer.ts';
import type { SalvagedLog } from './salvaged-log.ts';

const HEADER_BYTES = 16;
const BLOCK_BYTES = 1 << 20;

/** Throws if the log has no intact value for one of the slots. */
export function* encodeSalvagedEntries(
  log: Pick<SalvagedLog, 'entry'>,
  ranges: readonly SlotRange[],
): Generator<Buffer> {
  let block: Uint8Array[] = [];
  let bytes = 0;
  for (const { from, upTo } of ranges)
    for (let slot = from; slot <= upTo; slot++) {
      const entry = log.entry(slot);
      if (entry === null) throw new Error(`the log no longer has the value of slot ${slot}`);
      const header = Buffer.allocUnsafe(HEADER_BYTES);
      writeSafeInteger(header, slot, 0);
      header.writeUInt32LE(entry.value.length, 8);
      header.writeUInt32LE(entry.digest, 12);
      block.push(header, entry.value);
      bytes += HEADER_BYTES + entry.value.length;
      if (bytes < BLOCK_BYTES) continue;
      yield Buffer.concat(block);
      block = [];
      bytes = 0;
    }
  yield Buffer.concat(block);
}

/** Throws if a value is damaged or cut off. */
export async function* readSalvagedEntries(
  path: string,
): AsyncGenerator<{ slot: Slot; value: Uint8Array }, void, void> {
  const rest = new ByteQueue();
  for await (const chunk of createReadStream(path, { highWaterMark: BLOCK_BYTES })) {
    rest.push(chunk as Buffer);
    while (rest.length >= HEADER_BYTES && rest.length >= HEADER_BYTES + rest.uint32At(8)) {
      const header = Buffer.from(rest.take(HEADER_BYTES));
      const slot = readSafeInteger(header, 0);
      const value = rest.take(header.readUInt32LE(8));
      if (crc32(value) !== header.readUInt32LE(12)) throw new Error(`${path}: the value of slot ${slot} is damaged`);
      yield { slot, value };
    }
  }
  if (rest.length > 0) throw new Error(`${path} ends within a value`);
}

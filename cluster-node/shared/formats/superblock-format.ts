/**
 * The superblock names the owner of a data folder. It has four equal copies, one per 4 KiB block, so that one bad sector
 * cannot make the node forget who it is; two must agree. This form must never change.
 */
import * as z from 'zod';
import { tryParseJson } from '../contract/common/parse-json.ts';
import { crc32Of } from '../basics/digest.ts';

const COPIES = 4;
const COPY_BYTES = 4096;
const HEADER_BYTES = 8;
export const SUPERBLOCK_BYTES = COPIES * COPY_BYTES;

/** `clusterId` includes the generation (contract/cluster/generation.ts). */
const dataOwnerSchema = z.object({ clusterId: z.string(), nodeId: z.string() });
export type DataFolderOwner = z.infer<typeof dataOwnerSchema>;

export function encodeSuperblock(json: string): Uint8Array {
  const text = new TextEncoder().encode(json);
  const file = new Uint8Array(SUPERBLOCK_BYTES);
  const view = new DataView(file.buffer);
  for (let at = 0; at < SUPERBLOCK_BYTES; at += COPY_BYTES) {
    view.setUint32(at, text.length, true);
    view.setUint32(at + 4, crc32Of(text), true);
    file.set(text, at + HEADER_BYTES);
  }
  return file;
}

/** The text of each copy; null where it fails its check. */
export function superblockCopies(file: Uint8Array): (string | null)[] {
  return Array.from({ length: COPIES }, (_, index) =>
    readCopy(file.subarray(index * COPY_BYTES, (index + 1) * COPY_BYTES)),
  );
}

/** null: no two copies agree. */
export function agreedSuperblockCopy(file: Uint8Array): string | null {
  const copies = superblockCopies(file);
  return copies.find((text, index) => text !== null && copies.indexOf(text) !== index) ?? null;
}

/** Takes the JSON of a superblock or of a node's configuration. null: it is missing or damaged. */
export function parseDataFolderOwner(json: string | null | undefined): DataFolderOwner | null {
  return tryParseJson(dataOwnerSchema, json);
}

function readCopy(copy: Uint8Array): string | null {
  if (copy.length < COPY_BYTES) return null;
  const view = new DataView(copy.buffer, copy.byteOffset);
  const length = view.getUint32(0, true);
  if (length === 0 || length > COPY_BYTES - HEADER_BYTES) return null;
  const text = copy.subarray(HEADER_BYTES, HEADER_BYTES + length);
  return crc32Of(text) === view.getUint32(4, true) ? new TextDecoder().decode(text) : null;
}

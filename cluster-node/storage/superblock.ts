/** Identifies the node that owns this log. It is written once, at the node's first start, and never changed. */
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { agreedSuperblockCopy, encodeSuperblock } from '../shared/formats/superblock-format.ts';
import { DataDamagedError, DataMismatchError, REPLACE_NODE_NOTE, nullIfMissing } from './errors.ts';
import { writeFileDurably } from './files.ts';

export const STORAGE_FORMAT = 2;

const superblockSchema = z.object({
  formatVersion: z.literal(STORAGE_FORMAT),
  clusterId: z.string(),
  nodeId: z.string(),
  memberSlot: z.number().int().min(1),
  /** Identifies this disk; chosen randomly at the first start. A node with an emptied disk is a different acceptor. */
  incarnation: z.string().regex(/^[0-9a-f]{16}$/),
  createdAtUnixMs: z.number(),
});
export type Superblock = z.infer<typeof superblockSchema>;

export function writeSuperblock(path: string, superblock: Superblock): Promise<void> {
  return writeFileDurably(path, Buffer.from(encodeSuperblock(JSON.stringify(superblock))));
}

/** null when there is none. Throws DataDamagedError when no two copies agree. */
export async function readSuperblock(path: string): Promise<Superblock | null> {
  const file = await readFile(path).catch(nullIfMissing);
  return file && decodeSuperblock(path, file);
}

/** `path` is named in errors. Throws DataDamagedError when no two copies agree, DataMismatchError for another format. */
export function decodeSuperblock(path: string, file: Buffer): Superblock {
  const agreed = agreedSuperblockCopy(file);
  if (agreed === null)
    throw new DataDamagedError(
      `${path}: fewer than two of the four copies agree; this node must not vote from this disk. Replace the node: ${REPLACE_NODE_NOTE}.`,
    );
  return parse(path, agreed);
}

/** Throws DataMismatchError when the folder belongs to another node. */
export function checkSuperblockIdentity(
  path: string,
  found: Superblock,
  wanted: Pick<Superblock, 'clusterId' | 'nodeId' | 'memberSlot'>,
): void {
  for (const field of ['clusterId', 'nodeId', 'memberSlot'] as const)
    if (found[field] !== wanted[field])
      throw new DataMismatchError(
        `${path}: ${field} is ${found[field]} on disk but ${wanted[field]} in the configuration; correct dataDir or ${field}`,
      );
}

function parse(path: string, text: string): Superblock {
  const found: unknown = JSON.parse(text);
  const parsed = superblockSchema.safeParse(found);
  if (parsed.success) return parsed.data;
  const format = z.object({ formatVersion: z.number() }).safeParse(found).data?.formatVersion;
  if (format === STORAGE_FORMAT)
    throw new DataMismatchError(
      `${path} is not in a format that this version of Synod writes: ${parsed.error.message}. Replace the node: ${REPLACE_NODE_NOTE}.`,
      { cause: parsed.error },
    );
  throw new DataMismatchError(
    `${path}: the data directory has format ${format ?? 'unknown'}, and this version of Synod reads only format ${STORAGE_FORMAT}; nothing ` +
      `was changed. Run the version of Synod that wrote it, or replace the node: ${REPLACE_NODE_NOTE}.`,
  );
}

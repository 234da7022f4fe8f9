/**
 * A note, kept beside the data folder rather than in it, which records that this node has run and with which disk.
 * Without it an emptied data folder looks like a first start: the node would forget what it promised and vote again.
 */
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { DataDamagedError, WHEN_REPLACED } from './errors.ts';
import { writeFileDurably } from './files.ts';
import type { Superblock } from './superblock.ts';

const birthSchema = z.object({ nodeId: z.string(), incarnation: z.string(), bornAtUnixMs: z.number() });
export type Birth = z.infer<typeof birthSchema>;

/** null for a node that never ran. Throws DataDamagedError when the note cannot be parsed. */
export async function readBirth(path: string): Promise<Birth | null> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
  try {
    return birthSchema.parse(JSON.parse(text));
  } catch (cause) {
    throw new DataDamagedError(
      `${path} records when this node first ran, but cannot be read; replace the node: ${WHEN_REPLACED}`,
      {
        cause,
      },
    );
  }
}

export function writeBirth(path: string, { nodeId, incarnation, createdAtUnixMs }: Superblock): Promise<void> {
  const birth: Birth = { nodeId, incarnation, bornAtUnixMs: createdAtUnixMs };
  return writeFileDurably(path, Buffer.from(`${JSON.stringify(birth)}\n`));
}

/**
 * Throws DataDamagedError when the data folder is not the one that the node first started with; `found` is its
 * superblock.
 */
export function checkBirth(birth: Birth, dataDir: string, found: Superblock | null): void {
  if (found?.incarnation === birth.incarnation) return;
  const when = new Date(birth.bornAtUnixMs).toISOString();
  const what = found === null ? 'has no superblock' : 'holds data from a different incarnation';
  throw new DataDamagedError(
    `node ${birth.nodeId} has run since ${when}, but ${dataDir} ${what}: its Paxos promises are lost and it must not vote. ` +
      `Put the data directory back if it was moved (never an older copy of it); otherwise replace the node: ${WHEN_REPLACED}.`,
  );
}

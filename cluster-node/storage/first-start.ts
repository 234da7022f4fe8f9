/**
 * A note, kept beside the data folder rather than in it, which records that this node has run and with which disk.
 * Without it an emptied data folder looks like a first start: the node would forget what it promised and vote again.
 */
import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { DataDamagedError, REPLACE_NODE_NOTE, nullIfMissing } from './errors.ts';
import { writeFileDurably } from './files.ts';
import type { Superblock } from './superblock.ts';

const firstStartRecordSchema = z.object({ nodeId: z.string(), incarnation: z.string(), bornAtUnixMs: z.number() });
export type FirstStartRecord = z.infer<typeof firstStartRecordSchema>;

/** null for a node that never ran. Throws DataDamagedError when the note cannot be parsed. */
export async function readFirstStartRecord(path: string): Promise<FirstStartRecord | null> {
  const text = await readFile(path, 'utf8').catch(nullIfMissing);
  if (text === null) return null;
  try {
    return firstStartRecordSchema.parse(JSON.parse(text));
  } catch (cause) {
    throw new DataDamagedError(
      `${path} records when this node first ran, but cannot be read; replace the node: ${REPLACE_NODE_NOTE}`,
      {
        cause,
      },
    );
  }
}

export function writeFirstStartRecord(
  path: string,
  { nodeId, incarnation, createdAtUnixMs }: Superblock,
): Promise<void> {
  const firstStart: FirstStartRecord = { nodeId, incarnation, bornAtUnixMs: createdAtUnixMs };
  return writeFileDurably(path, Buffer.from(`${JSON.stringify(firstStart)}\n`));
}

/**
 * Throws DataDamagedError when the data folder is not the one that the node first started with; `found` is its
 * superblock.
 */
export function checkFirstStartRecord(firstStart: FirstStartRecord, dataDir: string, found: Superblock | null): void {
  if (found?.incarnation === firstStart.incarnation) return;
  const when = new Date(firstStart.bornAtUnixMs).toISOString();
  const what = found === null ? 'has no superblock' : 'holds data from a different incarnation';
  throw new DataDamagedError(
    `node ${firstStart.nodeId} has run since ${when}, but ${dataDir} ${what}: its Paxos promises are lost and it must not vote. ` +
      `Put the data directory back if it was moved (never an older copy of it); otherwise replace the node: ${REPLACE_NODE_NOTE}.`,
  );
}

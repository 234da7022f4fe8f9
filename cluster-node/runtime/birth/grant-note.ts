/**
 * A note in the data folder that stores the duration of the read leases that this node grants. The leases themselves
 * are not on disk: a restarted node instead grants and promises nothing for the duration of a lease. That is too short
 * if the duration was lowered or leases were turned off before the restart. Such a start waits until every lease
 * granted earlier has expired, and only then replaces the longer duration.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MAX_ELECTION_TIMEOUT_MS } from '../../contract/node-config.ts';
import { writeFileDurably } from '../../storage/files.ts';

const FILE = 'vowed';

/**
 * Resolves once this node may grant leases of `durationMs` (0: none) and has noted that durably. `wait` is called with
 * the milliseconds for which earlier, longer leases may still be in force, and not at all if there are none. Throws
 * the system's error.
 */
export async function noteGrants(
  dataDir: string,
  durationMs: number,
  wait: (milliseconds: number) => Promise<unknown>,
): Promise<void> {
  const path = join(dataDir, FILE);
  const before = await readNote(path);
  if (before > durationMs) await wait(before);
  if (before !== durationMs) await writeFileDurably(path, Buffer.from(`${durationMs}\n`));
}

/** A damaged note counts as the longest possible duration. */
async function readNote(path: string): Promise<number> {
  const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '0';
    throw error;
  });
  return /^\d{1,9}\n?$/.test(text) ? Number(text) : MAX_ELECTION_TIMEOUT_MS;
}

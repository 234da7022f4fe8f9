/**
 * A file in the data folder that records that this node's state differed from the majority's. The next start rebuilds
 * the state: from the log and a snapshot that the majority agreed with, or, if that did not help, from a peer's
 * snapshot. The log itself is not in doubt, because its checksum agreed with the majority's, so the node continues to
 * vote.
 */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { nullIfMissing } from '../../storage/errors.ts';
import { syncFolder, writeFileDurably } from '../../storage/files.ts';
import { encodeQuarantine, parseQuarantine, QUARANTINE_FILE, type Quarantine } from '../../storage/notes.ts';

/** If the state diverges again within this time, rebuilding it from the node's own log is no longer trusted. */
const AGAIN_WITHIN_MS = 60 * 60 * 1000;

/** null when the state is not in doubt. With a damaged quarantine file, nothing is trusted. */
export async function readQuarantine(dataDir: string): Promise<Quarantine | null> {
  const path = join(dataDir, QUARANTINE_FILE);
  const text = await readFile(path, 'utf8').catch(nullIfMissing);
  if (text === null) return null;
  try {
    return parseQuarantine(text);
  } catch {
    return { trustedUpTo: 0, reason: `${path} cannot be read`, atUnixMs: Date.now(), count: 2, isOver: false };
  }
}

/** The quarantine file is durable when this resolves. */
export async function enterQuarantine(
  dataDir: string,
  entry: Pick<Quarantine, 'trustedUpTo' | 'reason'>,
): Promise<void> {
  const earlier = await readQuarantine(dataDir);
  const atUnixMs = Date.now();
  const isAgain = earlier !== null && atUnixMs - earlier.atUnixMs < AGAIN_WITHIN_MS;
  const quarantine: Quarantine = { ...entry, atUnixMs, count: isAgain ? earlier.count + 1 : 1, isOver: false };
  await writeFileDurably(join(dataDir, QUARANTINE_FILE), encodeQuarantine(quarantine));
}

/** Call this once the state has been rebuilt. */
export async function leaveQuarantine(dataDir: string, quarantine: Quarantine): Promise<void> {
  if (Date.now() - quarantine.atUnixMs >= AGAIN_WITHIN_MS) {
    await rm(join(dataDir, QUARANTINE_FILE), { force: true });
    await syncFolder(dataDir);
  } else if (!quarantine.isOver)
    await writeFileDurably(join(dataDir, QUARANTINE_FILE), encodeQuarantine({ ...quarantine, isOver: true }));
}

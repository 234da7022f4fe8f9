/**
 * Finds unfinished backups of engines that were killed. They are reported but never removed, because a backup that
 * another console is writing now looks the same.
 */
import { open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { MAGIC } from './backup-file.ts';
import { ASIDE } from './take-backup.ts';

export interface Leftover {
  readonly path: string;
  readonly bytes: number;
  readonly writtenAtUnixMs: number;
}

const NAMED_AT_MOST = 5;

/** Sorted by path. Empty if the folder cannot be read. The backup itself then reports that. */
export async function leftoversIn(folder: string): Promise<Leftover[]> {
  const names = await readdir(folder).catch(() => []);
  const found = await Promise.all(
    names.filter((name) => ASIDE.test(name)).map((name) => leftoverAt(join(folder, name))),
  );
  return found.flatMap((one) => one ?? []).toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/** null: it is not a backup, or was removed meanwhile. */
async function leftoverAt(path: string): Promise<Leftover | null> {
  try {
    const { size, mtimeMs } = await stat(path);
    return (await beginsAsBackup(path)) ? { path, bytes: size, writtenAtUnixMs: mtimeMs } : null;
  } catch {
    return null;
  }
}

/** Also true for an empty file. */
async function beginsAsBackup(path: string): Promise<boolean> {
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(MAGIC.length), 0, MAGIC.length, 0);
    return bytesRead === 0 || buffer.equals(MAGIC);
  } finally {
    await file.close();
  }
}

/** One or two sentences that start with a space. Empty if there are no leftovers. */
export function sayLeftovers(leftovers: readonly Leftover[]): string {
  if (leftovers.length === 0) return '';
  const shown = leftovers.slice(0, NAMED_AT_MOST).map(({ path, bytes, writtenAtUnixMs }) => {
    return `${path} (${formatBytes(bytes)}, last written ${new Date(writtenAtUnixMs).toISOString()})`;
  });
  const more = leftovers.length > NAMED_AT_MOST ? ` and ${leftovers.length - NAMED_AT_MOST} more` : '';
  return ` The same directory contains unfinished backups: ${shown.join(', ')}${more}. Remove them unless another console is writing them now.`;
}

/** Root may work in another user's folder, with sudo or from cron. That user must be able to read what root has created there. */
import { lchownSync, lstatSync, readdirSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { tryOrNull } from '../basics/attempt.ts';

/** Limits what a killed process leaves behind. */
const HAND_BACK_INTERVAL_MS = 1000;

/**
 * If this process is root's and the folder is not, keeps giving root's files in it to the folder's owner. Returns the
 * function that does so for the last time. `except`: names in the folder that stay root's.
 */
export function keepFolderOwner(folder: string, { except }: { except: readonly string[] }): () => void {
  const owner = statSync(folder);
  if (process.geteuid?.() !== 0 || owner.uid === 0) return () => {};
  const handBackAll = () => handBackIn(folder, owner, except);
  handBackAll();
  const timer = setInterval(handBackAll, HAND_BACK_INTERVAL_MS).unref();
  return () => {
    clearInterval(timer);
    handBackAll();
  };
}

function handBackIn(folder: string, owner: Stats, except: readonly string[] = []): void {
  for (const name of tryOrNull(() => readdirSync(folder)) ?? []) {
    const path = join(folder, name);
    const found = except.includes(name) ? null : tryOrNull(() => lstatSync(path));
    // A link or a mount may lead to a file of root's elsewhere, which is not ours to give away.
    const isOurs = found?.isDirectory() ? found.dev === owner.dev : found?.isFile() && found.nlink === 1;
    if (!found || !isOurs) continue;
    if (found.uid === 0) tryOrNull(() => lchownSync(path, owner.uid, owner.gid));
    if (found.isDirectory()) handBackIn(path, owner);
  }
}

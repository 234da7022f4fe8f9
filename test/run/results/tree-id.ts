/** Identifies a checkout by the content of its files, whether they are committed or not. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { COMMITTED_COSTS } from '../costs/table.ts';

/** null: git cannot list the files. Files that git ignores do not count. */
export function treeId(folder: string): string | null {
  const list = (...options: string[]) =>
    execFileSync('git', ['ls-files', '-z', ...options], { cwd: folder, encoding: 'utf8', stdio: 'pipe' })
      .split('\0')
      .slice(0, -1);
  try {
    // Each line is "MODE BLOB STAGE\tPATH". Only the files that differ from git's index are read.
    const files = new Map(list('--stage').map((line) => [line.slice(line.indexOf('\t') + 1), line.split(' ', 2)]));
    for (const path of list('--modified', '--others', '--exclude-standard')) {
      const entry = indexEntryOf(join(folder, path));
      if (entry === null) files.delete(path);
      else files.set(path, entry);
    }
    // The table only orders the files, and is refreshed after a run.
    files.delete(COMMITTED_COSTS);
    return hash('sha256', JSON.stringify([...files].sort(([a], [b]) => (a < b ? -1 : 1))));
  } catch {
    return null;
  }
}

/** The mode and blob that `git add` would store, so that a commit does not change the tree's ID. null: no such file. */
function indexEntryOf(path: string): string[] | null {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat === undefined || stat.isDirectory()) return null;
  const content = stat.isSymbolicLink() ? readlinkSync(path, 'buffer') : readFileSync(path);
  const mode = stat.isSymbolicLink() ? '120000' : stat.mode & 0o100 ? '100755' : '100644';
  return [mode, hash('sha1', Buffer.concat([Buffer.from(`blob ${content.length}\0`), content]))];
}

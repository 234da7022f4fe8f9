/** Identifies a checkout by the content of its files, whether they are committed or not. */
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { lstatSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { COMMITTED_COSTS } from '../costs/table.ts';

export interface Tree {
  readonly id: string;
  /** The mode and blob of each file, sorted by path. */
  readonly files: ReadonlyMap<string, readonly string[]>;
}

/** null: git cannot list the files. Files that git ignores do not count. */
export function readTree(folder: string): Tree | null {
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
    const sorted = [...files].sort(([a], [b]) => (a < b ? -1 : 1));
    return { id: digestOf(sorted), files: new Map(sorted) };
  } catch {
    return null;
  }
}

export const digestOf = (value: unknown) => hash('sha256', JSON.stringify(value)).slice(0, 16);

/** Such as "4997cc13a", or "4997cc13a+changes" if some are not committed. */
export function describeCommit(folder: string): string {
  const git = (...words: string[]) => spawnSync('git', words, { cwd: folder, encoding: 'utf8' });
  const head = git('rev-parse', '--short=9', 'HEAD');
  if (head.status !== 0) return 'uncommitted';
  const changes = git('status', '--porcelain', '--untracked-files=normal', '--', `:!${COMMITTED_COSTS}`);
  return `${head.stdout.trim()}${changes.status === 0 && changes.stdout === '' ? '' : '+changes'}`;
}

/** The mode and blob that `git add` would store, so that a commit does not change the tree's ID. null: no such file. */
function indexEntryOf(path: string): string[] | null {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat === undefined || stat.isDirectory()) return null;
  const content = stat.isSymbolicLink() ? readlinkSync(path, 'buffer') : readFileSync(path);
  const mode = stat.isSymbolicLink() ? '120000' : stat.mode & 0o100 ? '100755' : '100644';
  return [mode, hash('sha1', Buffer.concat([Buffer.from(`blob ${content.length}\0`), content]))];
}

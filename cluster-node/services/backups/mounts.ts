/** Finds out what is behind a folder for backups. Only small child processes touch it, because its mount may hang. */
import { execFile } from 'node:child_process';
import { readFile, stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { formatDuration } from '../../shared/contract/common/wording.ts';

/** Long enough for an automounter and for disks that sleep. */
const ANSWER_MS = 30_000;

/** Local file system types, as `stat` names them. Only one host mounts such a file system directly, even if it is exported. */
const LOCAL_FILE_SYSTEMS = new Set(['ext2/ext3', 'xfs', 'btrfs', 'zfs', 'f2fs']);

/** Whether the folder's file system is local, or holds the node's data or `/`. Rejects if it hangs or is unmounted. */
export async function isOnLocalDisk(
  path: string,
  { dataDir, signal, fstabPath = '/etc/fstab' }: { dataDir: string; signal: AbortSignal; fstabPath?: string },
): Promise<boolean> {
  const late = AbortSignal.timeout(ANSWER_MS);
  const options = { signal: AbortSignal.any([signal, late]) };
  const ask = (program: string, ...words: string[]) =>
    promisify(execFile)(program, [...words, '--', path], options).then(
      ({ stdout }) => stdout.trim(),
      () => {
        if (late.aborted)
          throw new Error(
            `${path} did not respond to ${program} for ${formatDuration(ANSWER_MS)}; check its mount and its server`,
          );
        // The job meets the same error, and reports it.
        return null;
      },
    );
  // These queries bypass caches, so they detect a hanging mount before a job starts. A hanging process may outlive SIGKILL,
  // and each hanging job would hold 70 MB.
  const type = await ask('stat', '--file-system', '--format=%T');
  await ask('touch', '--no-create');
  await ask('sync');
  const missing = findMissingMount((await ask('realpath', '--canonicalize-missing')) ?? path, {
    fstab: await readFile(fstabPath, 'utf8').catch(() => ''),
    mounts: await readFile('/proc/self/mounts', 'utf8'),
  });
  if (missing !== null) throw new Error(`${missing} is in /etc/fstab, but is not mounted; mount it`);
  const device = await ask('stat', '--dereference', '--format=%d');
  const own = await Promise.all([dataDir, '/'].map((one) => stat(one, { bigint: true })));
  return LOCAL_FILE_SYSTEMS.has(type ?? '') || own.some(({ dev }) => String(dev) === device);
}

/** The mount point that should hold the path, if nothing is mounted there or further down. */
export function findMissingMount(path: string, { fstab, mounts }: { fstab: string; mounts: string }): string | null {
  const deepestIn = (table: string) =>
    [...table.matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S*)/gm)]
      .map(([, point = '']) => point.replace(/\/+$/, ''))
      .filter((point) => `${path}/`.startsWith(`${point}/`))
      .reduce((a, b) => (b.length > a.length ? b : a), '');
  const wanted = deepestIn(fstab);
  return wanted.length > deepestIn(mounts).length ? wanted : null;
}

import { existsSync, readFileSync } from 'node:fs';
import { type MemoryInfo, parseMeminfo } from './proc.ts';

export const ZFS_ARC_STATS_PATH = 'spl/kstat/zfs/arcstats';

export function readMemoryInfo(): MemoryInfo {
  // Check that the file exists first: a failed read costs far more.
  return parseMeminfo(
    readProcFile('meminfo'),
    existsSync(`/proc/${ZFS_ARC_STATS_PATH}`) ? readProcFile(ZFS_ARC_STATS_PATH) : '',
  );
}

/** The kernel answers from memory, so this does not block. Empty: there is no such file. */
export function readProcFile(name: string): string {
  try {
    return readFileSync(`/proc/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** For small files that are often missing. Empty: it cannot be read. */
export function readFileOrEmpty(path: string): string {
  try {
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}

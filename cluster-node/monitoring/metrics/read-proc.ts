import { existsSync, readFileSync } from 'node:fs';
import { type MemoryInfo, parseMemory } from './proc.ts';

export const ZFS_ARC_STATS_PATH = 'spl/kstat/zfs/arcstats';

export function readMemory(): MemoryInfo {
  // Check that the file exists first: a failed read costs far more.
  return parseMemory(
    readProc('meminfo'),
    existsSync(`/proc/${ZFS_ARC_STATS_PATH}`) ? readProc(ZFS_ARC_STATS_PATH) : '',
  );
}

/** The kernel answers from memory, so this does not block. Empty: there is no such file. */
export function readProc(name: string): string {
  try {
    return readFileSync(`/proc/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** For kernel files that many hosts lack. Empty: it cannot be read. */
export function readOrEmpty(path: string): string {
  try {
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}

import { existsSync, readFileSync } from 'node:fs';
import { type Memory, parseMemory } from './proc.ts';

export const ARC_STATS = 'spl/kstat/zfs/arcstats';

export function readMemory(): Memory {
  // A failed read costs far more than this question.
  return parseMemory(readProc('meminfo'), existsSync(`/proc/${ARC_STATS}`) ? readProc(ARC_STATS) : '');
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
export function readIfThere(path: string): string {
  try {
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}

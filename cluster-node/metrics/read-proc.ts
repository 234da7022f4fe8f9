import { readFileSync } from 'node:fs';

/** The kernel answers from memory, so this does not block. Empty: there is no such file. */
export function readProc(name: string): string {
  try {
    return readFileSync(`/proc/${name}`, 'utf8');
  } catch {
    return '';
  }
}

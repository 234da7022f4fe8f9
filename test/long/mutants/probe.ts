/** Preloaded into every process and thread of the unmutated run. Records the mutants that would make a difference. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const HITS_FILE = join(import.meta.dirname, '../../../scratch/hits');
// Tests may replace the functions of node:fs.
const append = appendFileSync;
const recorded = new Set<string>();

function mutantProbe(id: string, hasSameValue?: () => boolean): void {
  if (recorded.has(id)) return;
  try {
    if (hasSameValue?.()) return;
  } catch {
    // The mutant would throw here, which is a difference.
  }
  recorded.add(id);
  append(HITS_FILE, `${id}\n`);
}
Object.assign(globalThis, { mutantProbe });

/** The ids that have been recorded since the last call. */
export function takeHits(): string[] {
  const ids = readFileSync(HITS_FILE, { encoding: 'utf8', flag: 'a+' }).split('\n').slice(0, -1);
  writeFileSync(HITS_FILE, '');
  recorded.clear();
  return ids;
}

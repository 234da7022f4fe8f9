/** Reads staged inputs in a folder on this computer. `migrations/recovery-files.ts` says how they got there. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SurveyedDisk } from './salvage.ts';
import { STAGED_INDEX_FILE } from './salvage-scripts.ts';
import { copiesIn } from './staged-inputs.ts';

export function keptInputsIn(parent: string): SurveyedDisk[] {
  return (existsSync(parent) ? readdirSync(parent) : []).flatMap((name) => {
    const [path, index] = [join(parent, name), join(parent, name, STAGED_INDEX_FILE)];
    return existsSync(index) ? copiesIn([{ path, names: readdirSync(path), index: readFileSync(index, 'utf8') }]) : [];
  });
}

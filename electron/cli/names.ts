/**
 * `synod complete-names KINDS WORD WORDS…` prints names from the fleet that complete WORD, one per line. It is a
 * separate small program, so that the Tab key responds fast. It reads the fleet's database directly, with or without a
 * running engine, and prints only the built-in drills if there is none.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { builtInDrills } from '../engine/drills/file/library.ts';
import { tolerateClosedOutput, print } from './printing/output.ts';
import { resolveStateDir } from './starting/state-dir.ts';

const questions: Readonly<Record<string, string>> = {
  host: 'SELECT name FROM hosts ORDER BY name',
  cluster: 'SELECT name FROM clusters ORDER BY name',
  node: "SELECT DISTINCT json_extract(doc, '$.name') AS name FROM members ORDER BY name",
  savedDrill: "SELECT key AS name FROM documents WHERE kind = 'savedDrill' ORDER BY name",
};

const [kinds = '', word = '', ...words] = process.argv.slice(2);
const stateAt = words.indexOf('--state');
const path = join(resolveStateDir(stateAt === -1 ? undefined : words[stateAt + 1]), 'fleet.db');
// Errors are ignored: pressing Tab must print names or nothing.
tolerateClosedOutput();
if (kinds.includes('builtInDrill')) print(builtInDrills.flatMap((text) => /^name: (.*)/.exec(text)?.[1] ?? []));
try {
  if (existsSync(path)) complete(new DatabaseSync(path, { readOnly: true, timeout: 200 }));
} catch {}

function complete(fleet: DatabaseSync): void {
  // In a comma-separated list, completes the last name.
  const before = word.slice(0, word.lastIndexOf(',') + 1);
  for (const kind of kinds.split(' '))
    for (const { name } of fleet.prepare(questions[kind] ?? 'SELECT 0 AS name WHERE 0').all())
      print(`${before}${String(name)}`);
  fleet.close();
}

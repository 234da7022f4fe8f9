/** Keeps the words that CONTRIBUTING.md retires out of exported names and file names. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../../..');
const files = globSync('{app,electron,cluster-node}/**/*.{ts,tsx,js}', { cwd: root }).filter(
  (file) => !/test\.tsx?$|under-test|contract\/etcd\//.test(file),
);

const EXPORT = /^export (?:async |abstract )?(function\*?|class|const|let|interface|type) (\w+)/gm;
const RETIRED_WORD = /\b(?:way|look(?! up)|wish|turn|piece|moment|birth|told|shipper)(?:s|es|ed)?\b/;
const RETIRED_FORM = /\b(?:MOST|LONGEST|LARGEST)_|_AT_MOST$|^class (?!Etcd)\w+Watch$/;

function isRetired(name: string): boolean {
  const words = name.replace(/_|(?<=[a-z\d])(?=[A-Z])/g, ' ').toLowerCase();
  return RETIRED_WORD.test(words) || RETIRED_FORM.test(name);
}

it('no file name has a word that CONTRIBUTING.md bans', () => {
  expect(files.length).toBeGreaterThan(500);
  expect(files.filter(isRetired)).toEqual([]);
});

it('no exported name has a word that CONTRIBUTING.md bans', () => {
  const exported = files.flatMap((file) =>
    [...readFileSync(join(root, file), 'utf8').matchAll(EXPORT)].map(([, kind, name]) => `${kind} ${name}`),
  );
  expect(exported.filter(isRetired)).toEqual([]);
});

it.each(['function waysBack', 'const STOP_TURN_MS', 'const MOST_ROWS', 'class DiskWatch', 'server/birth/seed.ts'])(
  'the check for banned words flags %s',
  (name) => expect(isRetired(name)).toBe(true),
);

it.each(['type GatewayCall', 'function lookUpOwnership', 'class WatchRegistry'])('the word check allows %s', (name) =>
  expect(isRetired(name)).toBe(false),
);

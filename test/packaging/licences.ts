/** What a package must contain so that it may be passed on. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { root } from '../fixtures/built.ts';

/** One example of each way in which other people's work gets into Synod. */
const EXAMPLES = {
  "the engine's bundle": 'Copyright Brian White',
  "the node's bundle": '\npino ',
  "the renderer's bundle": '\nrecharts ',
  "a bundler's helper": '\nrolldown ',
  'a font': 'The Inter Project Authors',
  'an imported style sheet': 'Tailwind Labs',
  'a package that another has built in': '\nminizlib ',
  'a package without a licence file': 'Buf Technologies',
  "etcd's protocol": 'The etcd Authors',
  "gRPC's protocol": 'The gRPC Authors',
  'the runtime': 'Copyright Node.js contributors',
};

const read = (...path: string[]) => readFileSync(join(...path), 'utf8');

export function expectLicences(folder: string, noticesFile = 'NOTICES.txt'): void {
  expect(read(folder, 'LICENSE')).toBe(read(root, 'LICENSE'));
  const notices = read(folder, noticesFile);
  expect(Object.entries(EXAMPLES).filter(([, words]) => !notices.includes(words))).toEqual([]);
  expect(notices.includes('\nvitest '), 'a package that is not bundled is listed').toBe(false);
}

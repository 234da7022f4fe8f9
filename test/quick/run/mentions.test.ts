import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { mentionsIn } from '../../run/mentions/mentions.ts';

const wordsIn = (source: string) => mentionsIn(source, ['0.1.1', '0.4.0']).map(({ words }) => words);

it.each([
  ['// Earlier releases ignore it.', 'Earlier releases'],
  ["throw new Error('It runs an older release.')", 'older release'],
  ['/** As in the previous\n * release. */', 'previous release'],
  ['  // Only for an old\n  // release.', 'old release'],
  ["'for an earlier ' +\n  'release'", "earlier ' + 'release"],
  ['// Nodes of an earlier version omit it.', 'Nodes of an earlier version'],
  ['// Older agents omit it.', 'Older agents'],
  ['// Missing before 0.4.0.', '0.4.0'],
  ['// Release 0.1 has none.', '0.1'],
  ['// Exists since release four.', 'since release'],
  ['const isEarlierRelease = true;', 'EarlierRelease'],
  ['leftByEarlierRelease(cluster)', 'EarlierRelease'],
  ['const OLD_RELEASE_MS = 1;', 'OLD_RELEASE'],
  ["import './earlier-releases.ts';", 'earlier-releases'],
])('the check for mentions of old releases flags %j', (source, words) => expect(wordsIn(source)).toEqual([words]));

it.each([
  'This is a downgrade to a lower version.',
  'A kind of a later release is unknown.',
  'The key keeps its earlier versions.',
  'The holder releases the lock; holdRelease()',
  'It listens on 10.0.4.0 and 0.4.0.1, and speaks the API of etcd 3.5.0.',
  'const RATIO = 0.4;',
])('the check for mentions of old releases allows %j', (source) => expect(wordsIn(source)).toEqual([]));

/** Runs the check on a tree with these files. */
async function check(files: Record<string, string>) {
  const cwd = mkdtempSync(join(tmpdir(), 'sy-mentions-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  const main = join(import.meta.dirname, '../../run/mentions/main.ts');
  return await promisify(execFile)(process.execPath, [main], { cwd }).then(
    ({ stdout }) => ({ code: 0, stdout }),
    ({ code, stdout }: { code: number; stdout: string }) => ({ code, stdout }),
  );
}

it('the lint rejects source code that mentions an old release number, except in migrations, the upgrade guard and tests', async () => {
  const text = '\n// Missing in 0.7.0.\n';
  const allowed = {
    'electron/engine/migrations/a.ts': text,
    'electron/contract/migrations/a.ts': text,
    'cluster-node/shared/migrations/a.ts': text,
    'cluster-node/server/api/services/basics/upgrade-guard.ts': text,
    'app/a.test.tsx': text,
  };
  expect(await check(allowed)).toMatchObject({ code: 0 });
  const { code, stdout } = await check({ ...allowed, 'app/a.tsx': text, 'electron/cli/migrations/a.ts': text });
  expect([code, ...stdout.split('\n', 2)]).toEqual([1, 'app/a.tsx:2: 0.7.0', 'electron/cli/migrations/a.ts:2: 0.7.0']);
});

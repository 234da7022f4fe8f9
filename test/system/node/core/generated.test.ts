import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const root = join(import.meta.dirname, '../../../..');
const FOLDER = 'cluster-node/shared/contract/etcd';

/** Each file's header names the version of protoc, which depends on the distribution. */
function codecsIn(checkout: string): Record<string, string> {
  const read = (file: string) => readFileSync(join(checkout, file), 'utf8').replace(/^\/\/ +protoc +v.*/m, '');
  return Object.fromEntries(globSync(`${FOLDER}/**/*.ts`, { cwd: checkout }).map((file) => [file, read(file)]));
}

test('npm run gen reproduces the committed protobuf codecs', () => {
  const copy = mkdtempSync(join(tmpdir(), 'gen-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  cpSync(join(root, FOLDER), join(copy, FOLDER), { recursive: true, filter: (path) => !path.endsWith('.ts') });
  cpSync(join(root, 'package.json'), join(copy, 'package.json'));
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));

  execFileSync('npm', ['run', 'gen'], { cwd: copy });

  expect(Object.keys(codecsIn(copy))).toContain(`${FOLDER}/rpc.ts`);
  expect(codecsIn(copy)).toEqual(codecsIn(root));
});

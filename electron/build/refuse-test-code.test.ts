import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { refuseTestCodePlugin } from './refuse-test-code.ts';

async function bundleWith(file: string) {
  const root = await realpath(await mkdtemp(join(tmpdir(), 'synod-under-test-')));
  onTestFinished(() => rm(root, { recursive: true }));
  await mkdir(dirname(join(root, file)), { recursive: true });
  await writeFile(join(root, file), 'console.log(1);');
  const stdin = { contents: `import './${file}';`, resolveDir: root };
  return await build({ stdin, bundle: true, write: false, logLevel: 'silent', plugins: [refuseTestCodePlugin(root)] });
}

it.each(['test/world.ts', 'paxos/under-test/cluster.ts', 'storage/log-under-test.ts', 'paxos/core.test.ts'])(
  'the build rejects a bundle that imports the test code %s',
  (file) => expect(bundleWith(file)).rejects.toThrow(`${file} is test code`),
);

it.each(['engine/latest.ts', 'node_modules/library/test/index.js'])('the build accepts %s', async (file) => {
  expect((await bundleWith(file)).outputFiles[0]?.text).toContain('console.log(1)');
});

import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { compileWithCodeCache, saveCodeCache } from './compiled-code.ts';

test("V8's compiled-code cache file is used only if it is intact, was made for this program, and is not writable by others", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-compiled-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [config, kept] = [join(folder, 'config.json'), join(folder, 'compiled.cache')];
  writeFileSync(config, '{}');
  const start = async (source: string) => {
    const script = compileWithCodeCache(source, ['run', '--config', config], 'program');
    await saveCodeCache();
    return `${script.runInThisContext()} ${script.cachedDataRejected === undefined ? 'compiled' : 'kept'}`;
  };
  expect([await start('1 + 1'), await start('1 + 1'), await start('1 + 2')]).toEqual([
    '2 compiled',
    '2 kept',
    '3 compiled',
  ]);
  const flaws = [
    () => writeFileSync(kept, readFileSync(kept).fill(0xff, 60, 70)),
    () => writeFileSync(kept, ''),
    () => chmodSync(kept, 0o666),
  ];
  for (const flaw of flaws) {
    flaw();
    expect([await start('1 + 2'), await start('1 + 2')]).toEqual(['3 compiled', '3 kept']);
  }
});

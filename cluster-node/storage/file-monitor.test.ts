import { renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { failOnce, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { LostFileMonitor, type WatchedFile } from './file-monitor.ts';

let path: string;
let watch: LostFileMonitor;
beforeEach(() => {
  path = join(temporaryDisk(), 'file');
  writeFileSync(path, 'abc');
  watch = new LostFileMonitor();
});

const lossOf = async (file: Partial<WatchedFile> = {}) => (await watch.lost([{ path, ...file }]))[0]?.how ?? 'intact';
const touch = () => utimesSync(path, 1, 1);
const replace = () => {
  writeFileSync(`${path}.new`, 'abc');
  renameSync(`${path}.new`, path);
};

const changes: [string, Partial<WatchedFile>, string, () => void][] = [
  ['deleted', {}, 'gone', () => rmSync(path)],
  ['replaced', { isInUse: true }, 'replaced', replace],
  ['shortened', { isInUse: true }, 'changed', () => writeFileSync(path, 'a')],
  ['modified', {}, 'changed', touch],
  ['modified', { isInUse: true }, 'intact', touch],
];
for (const first of ['accept', 'lost'] as const)
  test.for(changes)(
    `a monitored data file that is %s after the monitor's "${first}" call (%o) is reported as %s on every check`,
    async ([, file, how, change]) => {
      await watch[first]([{ path, ...file }]);
      change();
      expect([await lossOf(file), await lossOf(file)]).toEqual([how, how]);
    },
  );

test('the data file monitor reports a file that it checks for the first time if the file is missing or has the wrong size', async () => {
  expect([await lossOf({ sizeBytes: 4 }), await lossOf({ sizeBytes: 3 })]).toEqual(['changed', 'intact']);
  replace();
  watch.forget();
  expect([await lossOf(), await lossOf({ path: join(path, 'below') })]).toEqual(['intact', 'gone']);
});

test('the data file monitor does not report a file that was already missing when monitoring began', async () => {
  rmSync(path);
  await watch.accept([{ path }]);
  expect(await lossOf()).toBe('intact');
});

test('the data file monitor reports a file that the node can no longer access as lost, and throws other errors', async () => {
  for (const code of ['EACCES', 'ESTALE']) {
    void failOnce('stat', path, code);
    expect(await lossOf()).toBe('gone');
  }
  void failOnce('stat', path, 'EIO');
  await expect(lossOf()).rejects.toThrow('EIO');
  void failOnce('read', path, 'EIO');
  await expect(watch.findOverwritten({ path, offset: 0 })).rejects.toThrow('EIO');
});

test("the data file monitor detects an overwritten file by checking the place of the node's newest write, and once more that of the previous write", async () => {
  const changed = [{ path, how: 'changed' }];
  const at = (offset: number) => watch.findOverwritten({ path, offset });
  expect([await at(0), await at(1)]).toEqual([[], []]);
  writeFileSync(path, 'aXc');
  expect([await at(2), await at(2)]).toEqual([changed, []]);
  writeFileSync(path, 'new');
  watch.forget();
  expect([await at(0), await at(3)]).toEqual([[], changed]);
  rmSync(path);
  expect(await at(0)).toEqual(changed);
});

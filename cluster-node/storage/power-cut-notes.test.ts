import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { record } from '../../test/fixtures/power-cut/recording.ts';
import { temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { SUPERSEDED_MARKER_FILE } from '../shared/contract/cluster/salvage.ts';
import { recordDiskFailure } from './disk-failures.ts';
import { replaceFile, replaceFileSync } from './files.ts';
import { markDataSuperseded, checkDataNotSuperseded, SupersededError } from './superseded.ts';

test('a node that a cluster restore has fenced off stays fenced after a power cut', async () => {
  const root = temporaryDisk();
  const later = 'c-test0001/2/1000';
  const run = await record(root, false, async (acknowledge) => {
    await markDataSuperseded(root, later);
    acknowledge(true);
    await markDataSuperseded(root, later);
  });
  await run.cutEverywhere(async (isFenced) => {
    await checkDataNotSuperseded(root, later);
    if (!isFenced && !existsSync(join(root, SUPERSEDED_MARKER_FILE))) return;
    await expect(checkDataNotSuperseded(root, 'c-test0001')).rejects.toThrow(SupersededError);
  });
});

test("a node's note of a disk failure survives a power cut, so that the next failure counts as the second", async () => {
  const root = temporaryDisk();
  const run = await record(root, null, () => recordDiskFailure(root, 1e12));
  await run.cutAtEnd(() => expect(recordDiskFailure(root, 1e12 + 1)).toBe(true));
});

test.for<(...args: Parameters<typeof replaceFileSync>) => unknown>([replaceFile, replaceFileSync])(
  'a power cut during %o leaves the old or the new contents, and the new once it returns',
  async (replace) => {
    const root = temporaryDisk();
    const path = join(root, 'note');
    writeFileSync(path, 'old');
    const run = await record(root, ['old', 'new'], async (acknowledge) => {
      await replace(path, 'new', { isDurable: true });
      acknowledge(['new']);
    });
    await run.cutEverywhere((allowed) => expect(allowed).toContain(readFileSync(path, 'utf8')));
  },
);

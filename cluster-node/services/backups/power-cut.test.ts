import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { record } from '../../../test/fixtures/power-cut/recording.ts';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { FolderBackupStorage } from './folder-store.ts';

const PARTS = [Buffer.alloc(700, 'first'), Buffer.alloc(700, 'second')];

test.for([
  ['a local backup', 'one.backup'],
  ['an archived segment', 'log/one.piece'],
] as const)('after a power cut, %s is complete or absent, and present if a job reported it', async ([, name]) => {
  const root = temporaryDisk();
  const store = new FolderBackupStorage(join(root, 'backups'));
  const path = join(store.location, name);
  const job = async (acknowledge: (isWritten: boolean) => void) => {
    await store.create();
    await store.write(name, PARTS);
    acknowledge(true);
  };
  const check = (isWritten: boolean) => {
    if (!isWritten && !existsSync(path)) return;
    expect(readFileSync(path, 'utf8')).toBe(PARTS.join(''));
  };
  const run = await record(root, false, job);
  await run.cutEverywhere(check);
  for await (const restart of run.restarts(job)) await restart.cutEverywhere(check);
});

test("a large backup file is fsynced in steps, so that it does not delay the fsyncs of the node's log", async () => {
  const root = temporaryDisk();
  const parts = Array.from({ length: 6 }, () => Buffer.alloc(1 << 19));
  const run = await record(root, null, () => new FolderBackupStorage(root).write('one.backup', parts));
  expect(run.maxUnsyncedBytes).toBe(1 << 20);
});

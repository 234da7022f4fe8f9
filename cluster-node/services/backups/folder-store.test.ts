import { join } from 'node:path';
import { expect, it } from 'vitest';
import { failOnce, temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { backupName } from '../../shared/contract/services/backups.ts';
import { FolderBackupStorage, staleBackupFiles } from './folder-store.ts';

const CLUSTER = 'c-test0001';

function backupAt(createdAtUnixMs: number, clusterId = CLUSTER) {
  const named = { clusterId, clusterName: 'test', createdAtUnixMs, isEncrypted: false };
  return { ...named, name: backupName(named) };
}

const [older, newer] = [backupAt(1000), backupAt(2000)];

it('only leftovers of interrupted backup jobs count as stale files in a backup folder, and never files of other programs', () => {
  const left = [older.name, `${newer.name}.0123abcd.part`];
  expect(staleBackupFiles([...left, 'by-hand.backup', backupAt(0, 'c-other001').name], CLUSTER, [])).toEqual(left);
});

it('a backup whose metadata cannot be read is kept until a newer backup is intact', () => {
  const names = [older, newer].flatMap(({ name }) => [name, `${name}.json`]);
  expect([[], [older], [newer]].map((good) => staleBackupFiles(names, CLUSTER, good))).toEqual([[], [], [older.name]]);
});

it('a missing subfolder of a backup destination is listed as empty, but not if the whole destination is missing', async () => {
  const path = temporaryDisk();
  expect(await new FolderBackupStorage(path).namesIn('segments')).toEqual([]);
  await expect(new FolderBackupStorage(join(path, 'unmounted')).namesIn('segments')).rejects.toThrow('ENOENT');
});

it('listing an unreadable backup folder fails instead of returning no files', async () => {
  const store = new FolderBackupStorage(temporaryDisk());
  void failOnce('readdir', '/segments', 'EIO');
  await expect(store.namesIn('segments')).rejects.toThrow('EIO');
});

import { expect, it } from 'vitest';
import { backupName } from '../../shared/contract/services/backups.ts';
import { staleBackupFiles } from './folder-store.ts';

const CLUSTER = 'c-test0001';

function backupAt(createdAtUnixMs: number, clusterId = CLUSTER) {
  const named = { clusterId, clusterName: 'test', createdAtUnixMs, isEncrypted: false };
  return { ...named, name: backupName(named) };
}

const [older, newer] = [backupAt(1000), backupAt(2000)];

it('finds what interrupted jobs have left, and nothing foreign', () => {
  const left = [older.name, `${newer.name}.0123abcd.part`];
  expect(staleBackupFiles([...left, 'by-hand.backup', backupAt(0, 'c-other001').name], CLUSTER, [])).toEqual(left);
});

it('keeps a backup whose note cannot be read until a newer one is good', () => {
  const names = [older, newer].flatMap(({ name }) => [name, `${name}.json`]);
  expect([[], [older], [newer]].map((good) => staleBackupFiles(names, CLUSTER, good))).toEqual([[], [], [older.name]]);
});

import { mkdtempSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { FleetStore } from '../../../state/store/store.ts';
import { BackupWriter } from '../../../backups/backup-file.ts';
import { SeedSnapshots } from './seeds.ts';

it.each([
  [0, 1],
  [12, 12],
])('a cluster restored from a backup at slot %i begins at slot %i', async (slot, expected) => {
  const clustersDir = mkdtempSync(join(tmpdir(), 'sy-seeds-'));
  onTestFinished(() => rmSync(clustersDir, { recursive: true }));
  const [clusterId, path] = ['c-00000001', join(clustersDir, 'a.backup')];
  const file = await open(path, 'w');
  const writer = new BackupWriter(file);
  await writer.add(Buffer.from('a snapshot'));
  const names = { clusterId, clusterName: 'orders', nodeName: 'node-1', nodeVersion: '0.1.0' };
  await writer.finish({ formatVersion: 1, ...names, slot, revision: 1, createdAtUnixMs: 0 });
  await file.close();
  const seeds = new SeedSnapshots({ store: {} as FleetStore, clustersDir });
  expect((await seeds.take(clusterId, { path, revisionBump: 1000 })).seed.slot).toBe(expected);
});

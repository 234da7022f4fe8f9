import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { AlarmRegistry } from '../server/events/alarms.ts';
import { openMaintenanceLockFile, seemsWritable } from './start-maintenance-lock.ts';

test('a node raises an alarm with the cause for as long as it cannot store the lock that lets one node at a time go down for maintenance', async () => {
  const root = mkdtempSync(join(tmpdir(), 'synod-lock-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const nodeDir = join(root, 'node');
  const alarms = new AlarmRegistry({ record: () => {} });
  const note = openMaintenanceLockFile(nodeDir, { alarms, isMember: () => true });

  expect(await note.grant({ turnId: 't', nodeId: 'n', remainingMs: 60_000 })).toBe(false);
  expect(alarms.list()).toMatchObject([
    { kind: 'lockUnstorable', text: expect.stringContaining(`ENOENT: ${nodeDir}`) },
  ]);
  expect(await seemsWritable(nodeDir, { hasOwnDisk: false })).toBe(false);
  mkdirSync(nodeDir);
  expect(await seemsWritable(nodeDir, { hasOwnDisk: false })).toBe(true);
  expect(await note.write()).toBe(true);
  expect([alarms.list(), note.writeFailure]).toEqual([[], null]);
});

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { openSnapshotStore } from '../../storage/snapshot-store.ts';
import { accepted, open, segmentPaths } from '../../storage/storage-under-test.ts';
import { runDeferredLogCheck } from './late-check.ts';

/** A snapshot of slot 3, and a log whose first segment has the slots 1 and 2. */
async function folder({ isLogDamaged = true } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'synod-late-'));
  const dataDir = join(root, 'data');
  const first = await open(dataDir);
  await first.write({ kind: 'promised', ballot: 3073 });
  await first.write(accepted(1, 1025, 'x'.repeat(9_000_000)), accepted(2, 1025, 'two'));
  await first.write(accepted(3, 1025, 'x'.repeat(9_000_000)), { kind: 'decided', upTo: 3 });
  await first.storage.close();
  const store = await openSnapshotStore({ dataDir, clusterId: 'c-test0001' });
  await store.write({ slot: 3, configuration: Buffer.of(), chunks: [Buffer.alloc(1000)] });
  if (isLogDamaged) writeFileSync(segmentPaths(dataDir)[0] as string, Buffer.alloc(4096), { flag: 'r+' });
  const { storage } = await open(dataDir, 3);
  onTestFinished(() => storage.close().then(() => rmSync(root, { recursive: true })));
  const check = async ({ failures = 0 } = {}) => {
    const noDescriptor = Object.assign(new Error('too many open files'), { code: 'EMFILE' });
    const done: string[] = [];
    await runDeferredLogCheck(3, {
      storage,
      store: { reverify: (slot) => (failures-- > 0 ? Promise.reject(noDescriptor) : store.reverify(slot)) },
      pause: () => Promise.resolve(),
      snapshots: { renew: () => done.push('renew') },
      eventLog: { onDamages: (damages) => done.push(...damages.map(({ file }) => file)) },
      logger: { error: () => void done.push('log an error') },
      onStateDiverged: (_, trustedUpTo) => done.push(`rebuild from ${trustedUpTo}`),
    });
    return done;
  };
  return { storage, check, snapshot: store.pathOf(3) };
}

test('damage in an old log segment loses no Paxos promise, and the segment is deleted only if the snapshot that covers it is intact', async () => {
  const { storage, check, snapshot } = await folder();
  expect(storage.recovered).toEqual({ promised: 3073, decidedUpTo: 3, accepted: [], faulty: [] });
  expect([storage.sealed.upTo, storage.damages]).toEqual([2, []]);
  // A peer that asks early waits for the check.
  expect(await storage.readEntries(2, 10)).toMatchObject([{ slot: 2 }]);
  await expect(storage.readEntries(1, 10)).rejects.toThrow('slot 1 is damaged');
  expect((await storage.readEntries(3, 10, Buffer.alloc(1000)))[0]?.value.length).toBe(9_000_000);
  const whole = readFileSync(snapshot);

  const otherDigest = Buffer.from(whole).fill(0, whole.length - 32);
  otherDigest.writeUInt32LE(crc32(otherDigest.subarray(-40)), whole.length - 44);
  writeFileSync(snapshot, otherDigest);
  expect(await check()).toEqual(['rebuild from 2']);
  // Clients that reconnect after a start may use up the descriptors for a while.
  expect(await check({ failures: 2 })).toEqual(['rebuild from 2']);

  writeFileSync(snapshot, Buffer.from(whole).fill(1, 500, 501));
  expect([await check(), storage.firstSlot]).toEqual([['log/0000000000000001.log', 'log an error', 'renew'], 1]);

  writeFileSync(snapshot, whole);
  expect([await check(), storage.firstSlot]).toEqual([['log/0000000000000001.log', 'renew'], 4]);
});

test('the integrity check after startup keeps intact log segments as a fallback, even if an intact snapshot covers them', async () => {
  const { storage, check } = await folder({ isLogDamaged: false });
  expect([await check(), storage.firstSlot]).toEqual([[], 1]);
});

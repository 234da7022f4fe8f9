/** Real nodes archive their log to a directory through the sender's socket, as in system mode. The test serves it. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FolderBackupStorage } from '../../../cluster-node/services/backups/folder-store.ts';
import { listValidBackups } from '../../../cluster-node/services/backups/store.ts';
import { BACKUP_SENDER_SOCKET_VARIABLE } from '../../../cluster-node/shared/contract/services/backup-jobs.ts';
import { serializeDuties } from '../../../cluster-node/shared/contract/services/duties.ts';
import { segmentChainAfter } from '../../../cluster-node/shared/contract/services/periods.ts';
import { parseSegmentListing } from '../../../cluster-node/shared/formats/segment-listing.ts';
import { BACKUP_MAGIC } from '../../../cluster-node/shared/formats/backup-format.ts';
import { ArchivedSegmentReader } from '../../../cluster-node/shared/formats/segment-format.ts';
import { loadSeedMachine } from '../../../cluster-node/server/startup/seed-content.ts';
import { nodeBundle } from '../../fixtures/built.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const CLUSTER = 'c-test0001';
const SNAPSHOT_SLOTS = 1024;

test.skipIf(!existsSync('/usr/bin/age'))(
  'the encrypted log archive has no gap after an outage of the backup destination, snapshots and a kill of all nodes',
  { timeout: 180_000 },
  async () => {
    const cluster = await createTestCluster(3, {
      backupEveryMs: 7 * 86_400_000,
      recordChanges: true,
      electionTimeoutMs: 1000,
      snapshotRule: { slotInterval: SNAPSHOT_SLOTS, minBytes: 0, maxSlots: SNAPSHOT_SLOTS },
    });
    onTestFinished(() => cluster.close());
    const at = (...names: string[]) => join(cluster.root, ...names);
    execFileSync('age-keygen', ['-o', at('key')], { stdio: 'ignore' });
    const recipients = [String(execFileSync('age-keygen', ['-y', at('key')])).trim()];
    const duties = { revision: 1, backups: { recipients, store: { kind: 'folder' as const, path: at('store') } } };
    mkdirSync(at('store'));
    const sender = createServer({ pauseOnConnect: true }, (socket) => {
      spawn(process.execPath, [nodeBundle, 'send'], { stdio: [socket, 'ignore', 'inherit'] });
      socket.destroy();
    }).listen(at('send.sock'));
    onTestFinished(() => void sender.close());
    await once(sender, 'listening');
    for (const node of cluster.nodes) {
      writeFileSync(join(node.dir, 'duties.json'), serializeDuties({ duties, secrets: {} }));
      node.startsWith = ['env', `${BACKUP_SENDER_SOCKET_VARIABLE}=${at('send.sock')}`];
    }
    const store = new FolderBackupStorage(at('store'));
    const pieces = async () => parseSegmentListing((await store.namesIn(`${CLUSTER}.log`)).join('\n'));

    const leader = await cluster.begin();
    await until('the first piece', async () => (await pieces()).length > 0, 60_000);
    renameSync(at('store'), at('away'));
    const writer = cluster.write(leader, 'secret', 32);
    await until('trimming', async () => (await leader.sample()).snapshotSlot >= 3 * SNAPSHOT_SLOTS, 60_000);
    await writer.stop();
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    const restarted = await cluster.begin();
    await until(
      'a failure',
      () => cluster.nodes.some(({ log }) => log.includes(`${at('store')} does not exist`)),
      30_000,
    );
    const [{ appliedUpTo, revision } = await restarted.sample()] = await cluster.level();
    renameSync(at('away'), at('store'));
    const reached = async () => (await restarted.sample()).backups?.log?.restorable?.slot ?? 0;
    await until('the rest of the log', async () => (await reached()) >= appliedUpTo, 60_000);

    const decrypted = (name: string) =>
      execFileSync('age', ['-d', '-i', at('key'), at('store', name)], { maxBuffer: 2 ** 28 });
    const [note, ...later] = await listValidBackups(store, CLUSTER);
    if (note === undefined) throw new Error('there is no backup');
    writeFileSync(at('seed'), decrypted(note.name).subarray(BACKUP_MAGIC.length).subarray(0, note.snapshotBytes));
    const machine = await loadSeedMachine(at('seed'), { revisionBump: 0 });
    for (const piece of segmentChainAfter(note, await pieces())) {
      const reader = new ArchivedSegmentReader(piece);
      for (const { slot, value } of reader.add(decrypted(piece.name)))
        if (slot > machine.appliedUpTo) machine.apply(slot, value);
      expect(reader.end()).toMatchObject({ checksum: machine.checksum, revision: machine.revision });
    }
    expect([machine.revision, later]).toEqual([revision, []]);
    expect(machine.keyCount).toBeGreaterThanOrEqual(writer.acknowledged.size);
    for (const name of readdirSync(at('store', `${CLUSTER}.log`)))
      expect(readFileSync(at('store', `${CLUSTER}.log`, name)).includes('secret')).toBe(false);
  },
);

/** A real node returns to an earlier copy of its data directory, as after a restore of its virtual machine. */
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FolderBackupStorage } from '../../../../cluster-node/services/backups/folder-store.ts';
import { listArchivedSegments } from '../../../../cluster-node/services/backups/read-many.ts';
import { listValidBackups } from '../../../../cluster-node/services/backups/store.ts';
import { serializeDuties } from '../../../../cluster-node/shared/contract/services/duties.ts';
import { restorableRangesOf } from '../../../../cluster-node/shared/contract/services/periods.ts';
import { parseSegmentListing } from '../../../../cluster-node/shared/formats/segment-listing.ts';
import { createTestCluster } from '../../../fixtures/test-cluster.ts';
import { until } from '../../../fixtures/until.ts';

const CLUSTER = 'c-test0001';

test('a node that is reset to an earlier copy of its data keeps the old log archive, and archives its new writes separately', {
  timeout: 120_000,
}, async () => {
  const cluster = await createTestCluster(1, { backupEveryMs: 7 * 86_400_000, recordChanges: true });
  onTestFinished(() => cluster.close());
  const node = cluster.node(1);
  const [path, data, copy] = [join(cluster.root, 'store'), join(node.dir, 'data'), join(cluster.root, 'copy')];
  const duties = { revision: 1, backups: { store: { kind: 'folder' as const, path } } };
  mkdirSync(path);
  writeFileSync(join(node.dir, 'duties.json'), serializeDuties({ duties, secrets: {} }));
  const files = () => readdirSync(path, { recursive: true, encoding: 'utf8' });
  const report = async () => (await node.sample()).backups;
  /** A node that stops archives the rest of its log. */
  const writeAndStop = async (keys: string[]) => {
    await until('the archive', async () => (await report())?.log?.restorable, 60_000);
    const client = cluster.client(node);
    for (const key of keys) await client.put(key, 'value');
    client.close();
    node.signal('SIGTERM');
    await node.exited();
  };

  await cluster.begin();
  await writeAndStop(['shared']);
  cpSync(data, copy, { recursive: true });
  await cluster.begin();
  await writeAndStop(['a', 'b', 'c']);
  const before = files();
  rmSync(data, { recursive: true });
  cpSync(copy, data, { recursive: true });
  await cluster.begin();
  const notice = await until('the notice', async () => (await report())?.verification?.forkNotice, 60_000);
  await writeAndStop(['d']);

  expect(notice).toMatchObject({ isAlert: true, text: expect.stringContaining('had reached revision 5') });
  expect(node.log).toContain('had reached revision 5');
  expect(files()).toEqual(expect.arrayContaining(before));
  const store = new FolderBackupStorage(path);
  const pieces = parseSegmentListing(await listArchivedSegments(store, { clusterId: CLUSTER }));
  expect(restorableRangesOf(await listValidBackups(store, CLUSTER), pieces)).toMatchObject({
    periods: [
      { from: { revision: 1 }, to: { revision: 3 } },
      { from: { revision: 2 }, to: { revision: 5 }, isDiscarded: true },
    ],
    gaps: [],
  });
});

/** Streaming a backup from a node, and starting a node from one. Truncated, missing and wrong snapshots are refused. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { nodeExitCodes } from '../../../cluster-node/shared/contract/common/exit-codes.ts';
import { snapshotSizeIn } from '../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import { readBackup } from '../../../electron/engine/backups/backup-file.ts';
import { takeBackup } from '../../../electron/engine/backups/take-backup.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { issueCertificate, operatorLeafRequest } from '../../../electron/engine/state/certificates/certificates.ts';
import { foundingMemberFields, endpointOf } from '../../../electron/engine/state/store/records.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';

let clusters: TestCluster[] = [];
afterEach(async () => {
  await Promise.all(clusters.map((cluster) => cluster.close()));
  clusters = [];
});

async function oneNode(): Promise<{ cluster: TestCluster; node: TestNode }> {
  const cluster = await createTestCluster(1);
  clusters.push(cluster);
  return { cluster, node: cluster.node(1) };
}

async function accessTo(cluster: TestCluster) {
  const operator = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
  return { ca: cluster.authority.certificate, cert: operator.certificate, key: operator.key };
}

/** A running node with so many values of 64 KiB, its client, and how to back it up. */
async function loaded(values: number) {
  const { cluster, node } = await oneNode();
  node.start();
  await cluster.leader();
  const tls = await accessTo(cluster);
  const client = new EtcdClient({ endpoint: endpointOf(node.member), tls });
  for (let key = 0; key < values; key++) await client.put(`k/${key}`, Buffer.alloc(64 * 1024, key));
  const path = join(cluster.root, 'a.backup');
  const member = {
    ...node.member,
    clusterId: 'c-test0001',
    hostId: 'h-test0001',
    dataFolder: null,
    ...foundingMemberFields,
  };
  const backup = (onProgress: () => void = () => undefined) =>
    takeBackup(
      {
        cluster: { clusterId: 'c-test0001', name: 'test', releaseVersion: 'test' },
        routes: [{ member, endpoint: endpointOf(member), tls }],
        path,
        force: false,
        nowUnixMs: Date.now(),
      },
      { signal: new AbortController().signal, report: { progress: onProgress } },
    );
  return { cluster, node, client, path, backup };
}

/** A node of a new cluster whose configuration names a seed. */
async function seeded(seed: { slot: number; sha256: string }, content: Uint8Array | null) {
  const { cluster, node } = await oneNode();
  node.editConfig((config) => {
    config['seed'] = { file: 'seed.snapshot', ...seed };
  });
  const path = join(node.dir, 'seed.snapshot');
  if (content !== null) writeFileSync(path, content);
  node.start();
  return { cluster, node, path };
}

test('a backup fails and leaves no file if the node is killed during the transfer', { timeout: 60_000 }, async () => {
  const { cluster, node, client, path, backup } = await loaded(300);
  const failure = backup(() => node.signal('SIGKILL'));
  await expect(failure).rejects.toMatchObject({ failure: { kind: 'backupFailed' } });
  client.close();
  expect(existsSync(path)).toBe(false);
  expect(readdirSync(cluster.root).filter((name) => name.includes('backup'))).toEqual([]);
});

test("a restored node starts from its backup's snapshot, and refuses a missing or different one", {
  timeout: 90_000,
}, async () => {
  const { node: from, client, path, backup } = await loaded(5);
  await client.deleteRange({ key: Buffer.from('k/3') });
  const manifest = await backup();
  const pieces: Uint8Array[] = [];
  expect(await readBackup(path, async (bytes) => void pieces.push(bytes))).toEqual(manifest);
  const snapshot = Buffer.concat(pieces);
  expect((snapshotSizeIn(snapshot) ?? 0) / snapshot.length).toBeCloseTo(1, 1);
  const seed = { slot: manifest.slot, sha256: manifest.snapshotSha256 };
  client.close();
  await from.kill();

  const wrong = Buffer.from(snapshot);
  wrong[wrong.length >> 1] = (wrong[wrong.length >> 1] ?? 0) ^ 1;
  const ofWrong = { ...seed, sha256: createHash('sha256').update(wrong).digest('hex') };
  for (const { wanted, content, says } of [
    { wanted: seed, content: null, says: 'cannot be read' },
    { wanted: seed, content: wrong, says: 'SHA-256' },
    { wanted: ofWrong, content: wrong, says: 'is damaged' },
    { wanted: { ...seed, slot: seed.slot + 1 }, content: snapshot, says: `at slot ${seed.slot}` },
  ]) {
    const { node } = await seeded(wanted, content);
    expect(await node.exited()).toBe(nodeExitCodes.dataRefused);
    expect(node.log).toContain(says);
    // It was born, and still does not start empty.
    node.start();
    expect(await node.exited()).toBe(nodeExitCodes.dataRefused);
  }

  const { cluster, node, path: seedPath } = await seeded(seed, snapshot);
  await cluster.leader();
  const tls = await accessTo(cluster);
  const restored = new EtcdClient({ endpoint: endpointOf(node.member), tls });
  const { kvs, header } = await restored.range({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
  expect(kvs.map((pair) => [Buffer.from(pair.key).toString(), pair.modRevision])).toEqual([
    ['k/0', 2n],
    ['k/1', 3n],
    ['k/2', 4n],
    ['k/4', 6n],
  ]);
  expect(header?.revision).toBe(BigInt(manifest.revision));
  expect(existsSync(seedPath)).toBe(false);
  restored.close();
});

test('a node refuses to start if its data is older than the snapshot from which its cluster was restored', {
  timeout: 60_000,
}, async () => {
  const { node, client } = await loaded(1);
  client.close();
  await node.kill();
  node.editConfig((config) => {
    config['seed'] = { file: 'seed.snapshot', slot: 1_000_000, sha256: '0'.repeat(64) };
  });
  node.start();
  expect(await node.exited()).toBe(nodeExitCodes.dataRefused);
  expect(node.log).toContain('this cluster starts at slot 1000000');
});

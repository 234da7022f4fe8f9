/**
 * Atomic undo and the record of who granted each lease keep the log and snapshots compatible with the previous release.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { formatLeaseId } from '../../../cluster-node/shared/contract/clients/inspection.ts';
import { LEASE_GRANTORS_FILE } from '../../../cluster-node/storage/notes.ts';
import { runLeaseRevocation } from '../../../electron/contract/keys/client-leases.ts';
import { runKeyUndo } from '../../../electron/contract/keys/key-undo.ts';
import { putOp } from '../../../electron/engine/keys/kv/guarded-change.ts';
import { nodeBundle } from '../../fixtures/built.ts';
import { failOverTo } from '../../fixtures/crash/partition.ts';
import { PREVIOUS_RELEASE, hasReleased, releasedBundle } from '../../fixtures/released-bundle.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { clusterId, dataConsole } from '../../system/node/data-console.ts';

vi.setConfig({ testTimeout: 180_000 });

const snapshotRule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };
const by = '127.0.0.1';
type Console = Awaited<ReturnType<typeof dataConsole>>;
type Way = Console['routes'][number];

async function restart(cluster: TestCluster, nodes: TestNode[], bundle = nodeBundle) {
  await Promise.all(nodes.map((node) => node.kill()));
  for (const node of nodes) node.start(node.configPath, bundle);
  return cluster.level();
}

async function grantUntilSnapshot(cluster: TestCluster, { clients: [client] }: Console): Promise<void> {
  const slot = (await cluster.level())[0]?.appliedUpTo ?? 0;
  for (let round = 0; round < 8; round++) await Promise.all(Array.from({ length: 128 }, () => client.grantLease(3600)));
  for (const node of cluster.nodes) await until('a snapshot', async () => (await node.sample()).snapshotSlot > slot);
}

/** Undoes a bad write and a change of leader, of which only the first may be taken back. */
async function undoBesideLeases({ kv, clients: [client] }: Console, prefix: string) {
  const write = async (value: string, names: string[]) => {
    const lease = await client.grantLease(3600);
    const success = names.map((name) =>
      putOp({ key: Buffer.from(prefix + name), value: Buffer.from(value), lease: name === 'limits' ? 0n : lease }),
    );
    return Number((await client.txn({ compare: [], success, failure: [] })).header?.revision);
  };
  await write('a', ['leader', 'limits']);
  const revision = await write('b', ['leader', 'limits', 'member']);
  const preview = await kv.previewUndo({
    clusterId,
    prefix,
    seen: null,
    target: { kind: 'revisions', spans: [[revision, revision]] },
  });
  const liveLease = { count: 2, keys: [`${prefix}leader`, `${prefix}member`] };
  let last: unknown;
  for await (const progress of runKeyUndo((step) => kv.undo(step), { clusterId, plan: preview.plan, why: null }))
    last = progress;
  expect(last).toMatchObject({ next: null, tallies: { changes: { count: 1 }, liveLease } });
  const values: string[] = [];
  for await (const { value } of client.listPrefix(prefix)) values.push(Buffer.from(value).toString());
  expect(values).toEqual(['b', 'a', 'b']);
}

it.runIf(hasReleased()).for([{ recordChanges: true } as const, {}])(
  'undos and lease revocations survive an upgrade and a downgrade, with %o',
  async (settings) => {
    const cluster = await createTestCluster(3, { snapshotRule, ...settings });
    onTestFinished(() => cluster.close());
    const released = releasedBundle(PREVIOUS_RELEASE);
    const console = await dataConsole(cluster);
    await restart(cluster, cluster.nodes, released);
    await undoBesideLeases(console, 'old/');

    await restart(cluster, [cluster.node(1)]);
    await grantUntilSnapshot(cluster, console);
    await undoBesideLeases(console, 'mixed/');

    await restart(cluster, cluster.nodes);
    await undoBesideLeases(console, 'new/');
    // The leader selects the leases, and may have loaded them from a snapshot of the previous release.
    await until('the same grantors on all nodes', async () => {
      const known = await Promise.all(
        console.clients.map((client) => client.inspect('GrantedLeases', { by, serializable: false })),
      );
      return new Set(known.map(({ unattributed }) => unattributed)).size === 1;
    });
    const { plan } = await console.leases.previewRevokeBy({ clusterId, by });
    const last = await lastOf(
      runLeaseRevocation((step) => console.leases.revokeBy(step), { clusterId, plan, why: null }),
    );
    expect(last?.revoked).toBeGreaterThan(1024);

    // The downgraded nodes execute those entries from their logs, and compare their next snapshot with that of node-1.
    await restart(cluster, cluster.nodes.slice(1), released);
    await grantUntilSnapshot(cluster, console);
    const samples = await restart(cluster, [cluster.node(1)], released);
    expect(samples.flatMap(({ activeAlarms }) => activeAlarms)).toEqual([]);
    for (const node of cluster.nodes) {
      expect(node.log).not.toMatch(/differs|diverged/i);
      expect(await cluster.missingWrites(node, new Map([['new/limits', 'a']]))).toEqual([]);
    }
  },
);

it('the record of who granted each lease survives a crash of all nodes, or is fetched from a peer', async () => {
  const cluster = await createTestCluster(3, { snapshotRule });
  onTestFinished(() => cluster.close());
  await cluster.begin();
  const console = await dataConsole(cluster);
  await grantUntilSnapshot(cluster, console);
  for (const { dir } of cluster.nodes.slice(0, 2)) rmSync(join(dir, 'data', LEASE_GRANTORS_FILE));
  await restart(cluster, cluster.nodes);
  for (const client of console.clients)
    await until('all grantors', async () => {
      const { grantors } = await client.inspect('GrantedLeases', { by, serializable: true });
      return grantors[0]?.leases === 1024;
    });
});

it("a bulk revocation of leases spares one that gained a key after the operator's preview, even across a restart", async () => {
  const cluster = await createTestCluster(3, { snapshotRule });
  onTestFinished(() => cluster.close());
  await cluster.begin();
  const console = await dataConsole(cluster);
  const [client] = console.clients;
  await client.grantLease(3600);
  const lease = await client.grantLease(3600);
  const { plan } = await console.leases.previewRevokeBy({ clusterId, by });
  const success = [putOp({ key: Buffer.from('late'), value: Buffer.from('v'), lease })];
  await client.txn({ compare: [], success, failure: [] });
  await grantUntilSnapshot(cluster, console);
  await restart(cluster, cluster.nodes);
  const order = { clusterId, plan, why: null };
  const revocation = lastOf(runLeaseRevocation((step) => console.leases.revokeBy(step), order));
  await expect(revocation).rejects.toThrow('Revoked 1 of 2 leases. Kept 1 lease');
  expect(await console.leases.previewRevokeBy({ clusterId, by })).toMatchObject({
    plan: { total: 1025 },
    keys: ['late'],
  });
});

it.runIf(hasReleased())(
  'a lease is revoked only if unchanged since its preview, also beside the previous release',
  async () => {
    const cluster = await createTestCluster(3);
    onTestFinished(() => cluster.close());
    const older = cluster.node(3);
    for (const node of cluster.nodes)
      node.start(node.configPath, node === older ? releasedBundle(PREVIOUS_RELEASE) : nodeBundle);
    const {
      routes,
      clients: [client],
      leases,
    } = await dataConsole(cluster);
    const [first, second, third] = routes.splice(0) as [Way, Way, Way];
    const attach = (key: string, lease: bigint) =>
      client.txn({
        compare: [],
        success: [putOp({ key: Buffer.from(key), value: Buffer.from('v'), lease })],
        failure: [],
      });
    const preview = async (id: bigint) => {
      const lease = formatLeaseId(id);
      const { plan } = (await leases.get({ clusterId, lease, asKnownBy: null })).revocation;
      return { revoke: () => leases.revoke({ clusterId, lease, confirmLease: lease, plan, why: null }) };
    };
    for (const [leader, reachable] of [
      [1, [second, first]],
      [1, [second]],
      [3, [second, third]],
    ] as const) {
      await failOverTo(cluster, cluster.node(leader));
      await cluster.level();
      routes.splice(0, routes.length, ...reachable);
      const lease = await client.grantLease(3600);
      const outdated = await preview(lease);
      await attach('late', lease);
      await expect(outdated.revoke()).rejects.toMatchObject({ failure: { kind: 'consentOutdated' } });
      expect(await client.get('late')).not.toBeNull();
      await (await preview(lease)).revoke();
      expect(await client.get('late')).toBeNull();
    }
  },
);

async function lastOf<T>(results: AsyncIterable<T>): Promise<T | null> {
  let last: T | null = null;
  for await (const result of results) last = result;
  return last;
}

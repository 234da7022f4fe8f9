/** During an upgrade, nodes of the previous release and of this one form one cluster. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { DemoWriter } from '../../../../electron/cli/demo/writer.ts';
import { nodeBundle } from '../../../fixtures/built.ts';
import { hasReleased, PREVIOUS_RELEASE, releasedBundle } from '../../../fixtures/released-bundle.ts';
import { delayLinksFrom } from '../../../fixtures/slow-links.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../../fixtures/test-cluster.ts';
import { until } from '../../../fixtures/until.ts';
import { writeLog } from '../../../fixtures/written-log.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 30_000 });

const pairAt = (slot: number) => [`big/${slot}`, 'x'.repeat(100_000)] as const;
/** More than one page of a promise. */
const BACKLOG = 50;

let cluster: TestCluster | undefined;
afterEach(() => cluster?.close());

const directions = [
  { candidate: 'released', acceptor: 'new' },
  { candidate: 'new', acceptor: 'released' },
] as const;

it.for(hasReleased() ? [] : ['skipped: the released version is not in this copy of the repository'])(
  '%s',
  (_reason, { skip }) => skip(),
);

it.for(hasReleased() ? directions : [])(
  'a $candidate candidate is elected by a $acceptor acceptor, and keeps a backlog of undecided writes',
  async ({ candidate, acceptor }) => {
    cluster = await createTestCluster(3, { electionTimeoutMs: 5000 });
    const bundles = { new: nodeBundle, released: releasedBundle(PREVIOUS_RELEASE) };
    for (const node of cluster.nodes) await writeLog(node, { slots: BACKLOG, isDecided: false, pairAt });
    const [first, second, third] = cluster.nodes as [TestNode, TestNode, TestNode];
    first.editConfig((config) => Object.assign(config, { electionTimeoutMs: 1000 }));
    // It has patience, but may be the first to stand all the same: then both start again from what they had.
    second.editConfig((config) => Object.assign(config, { electionTimeoutMs: 60_000, heartbeatMs: 300 }));
    const pair = [first, second];
    for (const { dir } of pair) cpSync(join(dir, 'data'), join(dir, 'kept'), { recursive: true });
    for (let leader: TestNode | null = null; leader !== first;) {
      for (const node of pair) {
        await node.kill();
        rmSync(join(node.dir, 'data'), { recursive: true });
        cpSync(join(node.dir, 'kept'), join(node.dir, 'data'), { recursive: true });
      }
      first.start(first.configPath, bundles[candidate]);
      second.start(second.configPath, bundles[acceptor]);
      leader = await cluster.leader(pair, 60_000);
    }
    third.start(third.configPath, bundles[acceptor]);
    await third.ready();
    const client = cluster.client(first);
    await client.put('after', 'all', 30_000);
    client.close();
    const samples = await cluster.level(cluster.nodes, 60_000);
    expect(samples[0]?.decidedUpTo).toBeGreaterThan(BACKLOG);
    const backlog = new Map(Array.from({ length: BACKLOG }, (_, at) => pairAt(at + 1)));
    expect(await cluster.missingWrites(third, backlog)).toEqual([]);
    const caller = candidate === 'new' ? first : second;
    await until('the probes of both peers', async () => {
      const states = (await caller.sample()).serving?.probes.map(({ state }) => state);
      return states?.join() === 'ok,ok';
    });
  },
);

it.runIf(hasReleased())('every node can lead during an upgrade from the previous release, losing no data', async () => {
  const mixed = await createTestCluster(3, { recordChanges: true });
  cluster = mixed;
  const released = releasedBundle(PREVIOUS_RELEASE);
  for (const node of mixed.nodes) node.start(node.configPath, released);
  const acknowledged = new Map<string, string>();
  for (const [at, upgraded] of mixed.nodes.slice(0, 2).entries()) {
    await mixed.level();
    await upgraded.kill();
    upgraded.start();
    await mixed.level();
    for (const node of mixed.nodes) {
      await until(`${node.member.name} to lead`, async () => {
        const leader = await mixed.leader();
        if (leader === node) return true;
        await leader.admin('transferLeadership', { target: node.member.memberSlot, timeoutMs: 2000 });
        return false;
      });
      const key = `${at}/${node.member.name}`;
      const client = mixed.client(upgraded);
      await client.put(key, 'kept', 30_000).finally(() => client.close());
      acknowledged.set(key, 'kept');
    }
    expect((await mixed.level()).flatMap(({ activeAlarms }) => activeAlarms)).toEqual([]);
    for (const node of mixed.nodes) expect(await mixed.missingWrites(node, acknowledged)).toEqual([]);
  }
});

// Only distant nodes invite each other to count votes.
it.runIf(hasReleased()).for([0, 10])(
  'the previous release is upgraded and downgraded again under load, %i ms apart',
  async (delayMs) => {
    const snapshotRule = { slotInterval: 1024, minBytes: 0, maxSlots: 1024 };
    const mixed = await createTestCluster(3, { snapshotRule, recordChanges: true });
    cluster = mixed;
    const previous = releasedBundle(PREVIOUS_RELEASE);
    for (const node of mixed.nodes) node.start(node.configPath, previous);
    await mixed.level();
    const keepApart = (node: TestNode) => delayMs > 0 && delayLinksFrom(mixed, node, delayMs);
    for (const node of mixed.nodes) await keepApart(node);
    const clients = mixed.clients();
    const writer = new DemoWriter(clients).start(24);
    try {
      for (const bundle of [nodeBundle, previous]) {
        // Each release starts from a snapshot that the other has written.
        const slot = Math.max(
          ...(await Promise.all(mixed.nodes.map(async (node) => (await node.ready()).appliedUpTo))),
        );
        for (const node of mixed.nodes)
          await until('a snapshot', async () => (await node.sample()).snapshotSlot > slot, 60_000);
        for (const node of mixed.nodes) {
          await node.kill();
          node.start(node.configPath, bundle);
          await node.ready();
          await keepApart(node);
          await writer.progress(100, 60_000);
        }
      }
    } finally {
      await writer.stop();
      for (const client of clients) client.close();
    }
    expect((await mixed.level()).flatMap(({ activeAlarms }) => activeAlarms)).toEqual([]);
    for (const node of mixed.nodes) {
      expect(node.log).not.toMatch(/differs|diverged|older copy|frame type|behind the message/i);
      expect(await mixed.missingWrites(node, writer.acknowledged)).toEqual([]);
    }
  },
);

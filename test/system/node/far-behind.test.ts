import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { surveyDisk } from '../../../cluster-node/programs/inspect/salvage/survey.ts';
import { measured } from '../../fixtures/measured.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

// Real processes on a machine that may be busy.
vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

/** More than the core keeps in memory (4096 slots), so that peers must read their logs. */
const WRITES = 6000;
const IN_FLIGHT = 64;

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3);
  await cluster.begin();
});
afterAll(() => cluster.close());

test('a node that missed thousands of writes catches up from the log of its peers', async () => {
  const absent = cluster.node(3);
  await absent.kill();
  await cluster.leader([cluster.node(1), cluster.node(2)]);
  const client = cluster.client(cluster.node(1));
  const startedAtMs = performance.now();
  let next = 1;
  const write = async () => {
    while (next <= WRITES) {
      const number = next++;
      await client.put(`key-${number}`, `value-${number}`, 10_000);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, write));
  const tookMs = performance.now() - startedAtMs;
  measured(`writes with ${IN_FLIGHT} in flight`, (WRITES * 1000) / tookMs, 'a second');
  client.close();

  absent.start();
  await absent.ready();
  const restartedAtMs = performance.now();
  await until('the absent node to be level', async () => {
    const [mine, theirs] = await Promise.all([absent.sample(), cluster.node(1).sample()]);
    return mine.appliedUpTo === theirs.appliedUpTo && mine.revision === theirs.revision;
  });
  measured(`catching up ${WRITES} slots`, performance.now() - restartedAtMs, 'ms');
  const own = cluster.client(absent);
  for (const number of [1, 2, WRITES / 2, WRITES])
    expect(await own.get(`key-${number}`, { serializable: true })).toBe(`value-${number}`);
  own.close();

  // And again from its own disk.
  await absent.kill();
  absent.start();
  const sample = await absent.ready();
  expect(sample.appliedUpTo).toBeGreaterThan(WRITES / 2);
  await cluster.level();
});

test('a lagging follower never reports having been up to date as of a time when it lacked earlier writes', async () => {
  const leader = await cluster.leader();
  const behind = cluster.nodes.find((node) => node !== leader) as TestNode;
  const dataDir = join(behind.dir, 'data');
  const caughtUp = async () => (await surveyDisk({ dataDir, stateDir: null })).caughtUp;
  const levelAtUnixMs = Date.now();
  await until('a record of being caught up', async () => ((await caughtUp())[0]?.atUnixMs ?? 0) >= levelAtUnixMs);

  const others = cluster.nodes.filter((node) => node !== behind);
  const links = others.map(({ member }) => ({ from: member.memberSlot, to: behind.member.memberSlot }));
  // Well below the time after which the core refuses a read for want of a leader. Without a read there is no record.
  const fault = { kind: 'slowLinks' as const, links, delayMs: 400, jitterMs: 0 };
  for (const node of others) await node.admin('injectFault', { faultId: 'f-late0001', fault, ttlMs: 60_000 });
  const client = cluster.client(leader);
  const slowAtUnixMs = Date.now();
  const writes: { slot: number; atUnixMs: number }[] = [];
  await until('a record of being caught up over the slow links', async () => {
    await client.put('late', 'write');
    const atUnixMs = Date.now();
    writes.push({ atUnixMs, slot: (await leader.sample()).decidedUpTo });
    return ((await caughtUp())[0]?.atUnixMs ?? 0) > slowAtUnixMs + 1000;
  });
  client.close();
  for (const { atUnixMs, decidedUpTo } of await caughtUp())
    expect(writes.filter((write) => write.atUnixMs < atUnixMs && write.slot > decidedUpTo)).toEqual([]);
});

/** A node returns far behind peers that have no snapshot. The logs are written beforehand, which is much quicker than puts. */
import { crc32 } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { encodeCommand } from '../../../cluster-node/kv/command.ts';
import { loadNodeConfig } from '../../../cluster-node/server/startup/load-config.ts';
import { PutRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { open } from '../../../cluster-node/storage/storage-under-test.ts';
import { COMMIT_OF, releasedBundle } from '../../fixtures/released-bundle.ts';
import { createTestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const BALLOT = 1025;
const KEYS = 1000;
/** The difference is more than the 65,536 slots within which logs are compared. */
const SLOTS = { returning: 70_000, others: 140_000 };
const DEADLINE_MS = 90_000;

const pairAt = (slot: number) => [`key-${slot % KEYS}`, String(slot).padEnd(128)] as const;

function acceptedAt(slot: number) {
  const [key, text] = pairAt(slot);
  const value = encodeCommand(
    { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot },
    { kind: 'put', request: PutRequest.create({ key: Buffer.from(key), value: Buffer.from(text) }) },
  );
  return { kind: 'accepted', entry: { slot, ballot: BALLOT, value, digest: crc32(value) } } as const;
}

async function writeLog({ configPath, member: { nodeId, memberSlot } }: TestNode, slots: number): Promise<void> {
  const { dataDir, firstStartPath, config } = loadNodeConfig(configPath);
  const identity = { clusterId: config.clusterId, nodeId, memberSlot };
  const { storage, write } = await open(dataDir, 0, { firstStartPath, identity });
  await write({ kind: 'promised', ballot: BALLOT });
  for (let done = 0; done < slots; done += KEYS) {
    const records = Array.from({ length: KEYS }, (_, at) => acceptedAt(done + at + 1));
    await write(...records, { kind: 'decided', upTo: done + KEYS });
  }
  await storage.close();
}

function slotsLogged(node: TestNode, message: string): number[] {
  return [...node.log.matchAll(new RegExp(`"slot":(\\d+).*"msg":"${message}"`, 'g'))].map(([, slot]) => Number(slot));
}

/** `bundle` is the program of the two nodes that start. */
async function startWithoutOneNode(bundle?: string) {
  const cluster = await createTestCluster(3, { heartbeatMs: 100, electionTimeoutMs: 2000 });
  onTestFinished(() => cluster.close());
  const returning = cluster.node(3);
  const others = [cluster.node(1), cluster.node(2)];
  await Promise.all([writeLog(returning, SLOTS.returning), ...others.map((node) => writeLog(node, SLOTS.others))]);
  for (const node of others) node.start(node.configPath, bundle);
  const leader = await cluster.leader(others, DEADLINE_MS);
  return { cluster, returning, others, leader };
}

test('it gives up the snapshot when the leader hangs, because the cluster needs its vote', {
  timeout: 240_000,
}, async () => {
  const { cluster, returning, others, leader } = await startWithoutOneNode();
  returning.start();
  await until('the advice', () => returning.log.includes('skipping the local state'), DEADLINE_MS);
  process.kill(leader.pid, 'SIGSTOP');
  onTestFinished(() => leader.kill());
  await cluster.leader([returning, ...others.filter((node) => node !== leader)], DEADLINE_MS);
  expect(returning.log).not.toMatch(/no snapshot from.*silent for 10 s[^]*"event":"started"/);
});

test('it skips its own state, and starts from a snapshot that a majority took for it', {
  timeout: 240_000,
}, async () => {
  const { cluster, returning, others, leader } = await startWithoutOneNode();
  returning.start();
  await until('the start', () => returning.sample(), DEADLINE_MS);
  expect(returning.log).toMatch(/skipping the local state[^]*received a snapshot[^]*"event":"started"/);
  const [slot] = slotsLogged(returning, 'received a snapshot');
  expect(slot).toBe(SLOTS.others);
  for (const node of others) expect(slotsLogged(node, 'took a snapshot')).toEqual([slot]);

  const writer = cluster.write(leader, 'later');
  await until('a write', () => writer.acknowledged.size > 0, DEADLINE_MS);
  await writer.stop();
  await returning.kill();
  returning.start();
  await cluster.level(cluster.nodes, DEADLINE_MS);
  const earlier = Array.from({ length: KEYS }, (_, at) => pairAt(SLOTS.others - at));
  expect(await cluster.missingWrites(returning, new Map([...earlier, ...writer.acknowledged]))).toEqual([]);
});

test.for(['the returning node', 'its peers'])(
  'it catches up with 0.5.0 on %s',
  { timeout: 240_000 },
  async (released) => {
    const bundle = releasedBundle(COMMIT_OF['0.5.0']);
    const { cluster, returning } = await startWithoutOneNode(released === 'its peers' ? bundle : undefined);
    returning.start(returning.configPath, released === 'its peers' ? undefined : bundle);
    await cluster.level(cluster.nodes, DEADLINE_MS);
    expect(returning.log).not.toContain('skipping the local state');
    const earlier = Array.from({ length: KEYS }, (_, at) => pairAt(SLOTS.others - at));
    expect(await cluster.missingWrites(returning, new Map(earlier))).toEqual([]);
  },
);

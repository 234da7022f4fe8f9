/** A node returns far behind peers of another release. The logs are written beforehand, which is much quicker than puts. */
import { crc32 } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { encodeCommand } from '../../../cluster-node/kv/command.ts';
import { loadNodeConfig } from '../../../cluster-node/server/startup/load-config.ts';
import { PutRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { open } from '../../../cluster-node/storage/storage-under-test.ts';
import { PREVIOUS_RELEASE, releasedBundle } from '../../fixtures/released-bundle.ts';
import { createTestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

const BALLOT = 1025;
const KEYS = 1000;
/** The length of the returning node's log, and of its peers' logs. A snapshot is due at slot 131,072. */
const SLOTS = { returning: 1000, others: 131_000 };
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

const places = ['the returning node', 'its peers'] as const;

test.for(places)(
  'it catches up from a snapshot with the previous release on %s',
  { timeout: 240_000 },
  async (where) => {
    const released = releasedBundle(PREVIOUS_RELEASE);
    const cluster = await createTestCluster(3, { heartbeatMs: 100, electionTimeoutMs: 2000 });
    onTestFinished(() => cluster.close());
    const returning = cluster.node(3);
    const others = [cluster.node(1), cluster.node(2)];
    await Promise.all([writeLog(returning, SLOTS.returning), ...others.map((node) => writeLog(node, SLOTS.others))]);
    for (const node of others) node.start(node.configPath, where === 'its peers' ? released : undefined);
    const writer = cluster.write(await cluster.leader(others, DEADLINE_MS), 'later');
    await until('a write', () => writer.acknowledged.size > 0, DEADLINE_MS);
    for (const node of others)
      await until('a snapshot', async () => (await node.sample()).snapshotSlot > SLOTS.others, DEADLINE_MS);

    returning.start(returning.configPath, where === 'its peers' ? undefined : released);
    await until('the start', () => returning.sample(), DEADLINE_MS);
    await writer.stop();
    await cluster.level(cluster.nodes, DEADLINE_MS);
    expect(returning.log).toContain('received a snapshot');
    const earlier = Array.from({ length: KEYS }, (_, at) => pairAt(SLOTS.others - at));
    expect(await cluster.missingWrites(returning, new Map([...earlier, ...writer.acknowledged]))).toEqual([]);
  },
);

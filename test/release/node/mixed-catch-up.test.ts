/** A node returns far behind peers of another release. */
import { expect, onTestFinished, test } from 'vitest';
import { PREVIOUS_RELEASE, releasedBundle } from '../../fixtures/released-bundle.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';
import { writeLog } from '../../fixtures/written-log.ts';

const KEYS = 1000;
/** The length of the returning node's log, and of its peers' logs. A snapshot is due at slot 131,072. */
const SLOTS = { returning: 1000, others: 131_000 };
const DEADLINE_MS = 90_000;

const pairAt = (slot: number) => [`key-${slot % KEYS}`, String(slot).padEnd(128)] as const;

const places = ['the returning node', 'its peers'] as const;

test.for(places)(
  'a lagging node catches up from a snapshot, with the previous release on %s',
  { timeout: 240_000 },
  async (where) => {
    const released = releasedBundle(PREVIOUS_RELEASE);
    const cluster = await createTestCluster(3, { heartbeatMs: 100, electionTimeoutMs: 2000 });
    onTestFinished(() => cluster.close());
    const returning = cluster.node(3);
    const others = [cluster.node(1), cluster.node(2)];
    const slotsOf = (node: unknown) => (node === returning ? SLOTS.returning : SLOTS.others);
    await Promise.all(cluster.nodes.map((node) => writeLog(node, { slots: slotsOf(node), isDecided: true, pairAt })));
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

/** What real nodes do without clients: they warm up unseen, and then send little. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createTestCluster, type TestCluster, type TestNode } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

/** One period of the port probes. */
const WINDOW_MS = 3000;
/** For the main thread of the average node. A write carries all messages that leave for one peer together. */
const MAX_PER_SECOND = { writes: 50, wakeUps: 58 };

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createTestCluster(3);
  for (const node of cluster.nodes) node.editConfig((config) => ((config['tls'] as { client: unknown }).client = null));
  await cluster.begin();
  await until('the end of the warm-up', () => cluster.nodes.every(({ log }) => log.includes('the warm-up')), 40_000);
}, 90_000);
afterAll(() => cluster.close());

test('the warm-up leaves no trace in the data or the metrics', async ({ skip }) => {
  for (const { log } of cluster.nodes) expect(log).toContain('the warm-up has ended');
  const warmed = cluster.nodes.filter(({ log }) => /"steps":\d{2,}/.test(log));
  skip(warmed.length === 0, 'the machine was too busy for a warm-up');
  for (const node of warmed) {
    expect(await node.sample()).toMatchObject({ acceptedUpTo: 0, revision: 1 });
    const metrics = await (await fetch(`http://127.0.0.1:${node.member.clientPort}/metrics`)).text();
    const counts = metrics.match(/^(grpc_server_started_total|etcd_network_client_grpc_\w+).*$/gm) ?? [];
    expect(new Set(counts.map((line) => line.split(' ').at(-1)))).toEqual(new Set(['0']));
    expect(metrics).not.toContain('scratch');
  }
});

function countersOf({ pid }: TestNode) {
  const read = (file: string, pattern: RegExp) =>
    Number(pattern.exec(readFileSync(`/proc/${pid}/task/${pid}/${file}`, 'utf8'))?.[1]);
  return { writes: read('io', /^syscw: (\d+)/m), wakeUps: read('status', /^voluntary_ctxt_switches:\s+(\d+)/m) };
}

// A stall restores the full heartbeat rate for some seconds, so one undisturbed window is enough.
test('an idle node rarely writes and wakes up', { retry: 20, timeout: 30_000 }, async () => {
  const meanOf = (name: keyof typeof MAX_PER_SECOND) =>
    cluster.nodes.reduce((sum, node) => sum + countersOf(node)[name], 0) / cluster.nodes.length;
  const before = { writes: meanOf('writes'), wakeUps: meanOf('wakeUps'), atMs: performance.now() };
  await sleep(WINDOW_MS);
  const seconds = (performance.now() - before.atMs) / 1000;
  for (const name of ['writes', 'wakeUps'] as const)
    expect((meanOf(name) - before[name]) / seconds, name).toBeLessThan(MAX_PER_SECOND[name]);
});

/** A leader answers a read only after asking a quorum, whatever its configuration says. */
import { afterEach, expect, test, vi } from 'vitest';
import { createTestCluster, type TestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

// Real processes on a machine that may be busy.
vi.setConfig({ testTimeout: 90_000, hookTimeout: 60_000 });

/** Long enough for a read or two on a busy machine. */
const ELECTION_TIMEOUT_MS = 3000;
const READ_TIMEOUT_MS = 700;
let cluster: TestCluster;
afterEach(() => cluster.close());

test('a leader answers no linearizable read while its followers are suspended', async () => {
  cluster = await createTestCluster(3, { electionTimeoutMs: ELECTION_TIMEOUT_MS });
  const leader = await cluster.begin(20_000);
  const client = cluster.client(leader);
  await client.put('key', 'old');
  await client.put('key', 'new');
  await until('a read', async () => (await client.get('key')) === 'new');
  const others = cluster.nodes.filter((node) => node !== leader);
  for (const node of others) node.signal('SIGSTOP');
  const read = () =>
    client.get('key', { timeoutMs: READ_TIMEOUT_MS }).then(
      (value) => value,
      () => 'no answer',
    );
  expect(await read()).toBe('no answer');
  for (const node of others) node.signal('SIGCONT');
  expect(await until('an answer', async () => (await read()) === 'new', 20_000)).toBe(true);
  client.close();
});

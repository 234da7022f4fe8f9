/** Writes fail at an isolated leader, whose log keeps them above the last slot that the next leader uses. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { failOverTo, isolate } from '../../../fixtures/crash/partition.ts';
import { eventually, PATIENCE_MS } from '../../../fixtures/crash/patience.ts';
import { createTestCluster } from '../../../fixtures/test-cluster.ts';

const DRAFTS = 16;

vi.setConfig({ testTimeout: 120_000 });

test('a failover back to an old leader does not apply its failed writes after a later write', async () => {
  const cluster = await createTestCluster(3, { electionTimeoutMs: 1000 });
  onTestFinished(() => cluster.close());
  const old = await cluster.begin(PATIENCE_MS);
  const others = cluster.nodes.filter((node) => node !== old);
  const atOld = cluster.client(old);
  onTestFinished(() => atOld.close());
  await eventually('a first write', () => atOld.put('key', 'first').then(() => true));

  const heal = await isolate(cluster, old);
  const drafts = Array.from({ length: DRAFTS }, (_, at) => atOld.put('key', `draft ${at}`, 1000));
  expect((await Promise.allSettled(drafts)).filter(({ status }) => status === 'fulfilled')).toEqual([]);
  const successor = await cluster.leader(others, PATIENCE_MS);
  const atSuccessor = cluster.client(successor);
  onTestFinished(() => atSuccessor.close());
  await atSuccessor.put('key', 'final', PATIENCE_MS);
  expect((await old.sample()).acceptedUpTo).toBeGreaterThan((await successor.sample()).acceptedUpTo);

  await heal();
  await cluster.level(cluster.nodes, PATIENCE_MS);
  await failOverTo(cluster, old);
  await cluster.level(cluster.nodes, PATIENCE_MS);
  expect(await atOld.get('key', { timeoutMs: PATIENCE_MS })).toBe('final');
});

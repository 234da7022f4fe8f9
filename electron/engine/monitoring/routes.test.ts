import { createRouterClient } from '@orpc/server';
import { expect, it, vi } from 'vitest';
import { type HistoryCallDeps, historyHandlers } from './routes.ts';
import { MetricHistory } from './telemetry/history.ts';

const member = { clusterId: 'c-00000001', nodeId: 'n-00000001', hostId: 'h-00000001', name: 'node-1' };
const period = { fromUnixMs: 1_000_000, toUnixMs: 1_060_000 };

function clientWith(fill: HistoryCallDeps['gaps']['fill']) {
  const parts = {
    history: new MetricHistory(),
    clock: () => period.toUnixMs,
    store: { listClusters: () => [member], listMembers: () => [member] },
    agents: { stateOf: () => ({ kind: 'ready' }) },
    gaps: { fill },
  };
  return createRouterClient(historyHandlers(parts as unknown as HistoryCallDeps));
}

it('a query of the metrics history names a node whose recorded metrics cannot be read although its host answers', async () => {
  const question = { keys: [`${member.nodeId}/keys`], ...period, fillsGaps: true };
  expect((await clientWith(async () => [member.nodeId]).query(question)).notice).toContain('node-1 cannot be read');
  expect((await clientWith(async () => []).query(question)).notice).toBeNull();
});

it('an export of the metrics history first backfills the period from the metrics that the nodes recorded', async () => {
  const fill = vi.fn(async () => []);
  await clientWith(fill).export(period);
  expect(fill).toHaveBeenCalledWith(member.clusterId, period);
});

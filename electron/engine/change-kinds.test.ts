import { createRouterClient } from '@orpc/server';
import { expect, it } from 'vitest';
import { type ChangeDeps, changeHandlers } from './change-kinds.ts';
import { upgradeNeedFor } from './migrations/minimum-release.ts';
import { type ClusterStatus, clusterStatusOf } from './monitoring/status/cluster-status.ts';
import { type Example, observedExample } from './monitoring/status/observed-under-test.ts';

const stopped = { service: { state: 'stopped', pid: null }, sample: false } as const;

async function offeredTitles(example: Example, more: Partial<ClusterStatus> = {}) {
  const status = { ...clusterStatusOf(observedExample(example)), ...more };
  const changes = createRouterClient(changeHandlers({ nodes: { status: () => status } } as unknown as ChangeDeps));
  return (await changes.offers({ clusterId: status.cluster.clusterId })).map(({ title }) => title);
}

it("the operations offered to the user for a cluster match each node's state, and end with destroying the cluster", async () => {
  expect(await offeredTitles({ voters: 3, change: { 2: stopped } })).toEqual([
    'Restart node-1',
    'Stop node-1',
    'Kill node-1 with SIGKILL',
    'Isolate node-1 for 60 s',
    'Pause node-1 for 10 s',
    'Start node-2',
    'Make node-3 the leader',
    'Restart node-3',
    'Stop node-3',
    'Kill node-3 with SIGKILL',
    'Isolate node-3 for 60 s',
    'Pause node-3 for 10 s',
    'Destroy orders and its data',
  ]);
});

it('the operations offered to the user list cluster-wide ones before those for single nodes', async () => {
  const offered = await offeredTitles({ voters: 3, partition: [[1], [2, 3]], change: { 2: stopped, 3: stopped } });
  expect(offered.slice(0, 2)).toEqual(['Heal everything on orders', 'Start node-2 and node-3']);
});

it('the only operation offered for a cluster whose release is too old to manage is to destroy it', async () => {
  const upgrade = upgradeNeedFor('orders', '0.6.0-abc', null);
  expect(await offeredTitles({ voters: 3 }, { upgrade })).toEqual(['Destroy orders and its data']);
});

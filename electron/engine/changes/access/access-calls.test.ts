import { createRouterClient } from '@orpc/server';
import { expect, it } from 'vitest';
import { fleetContext, storedExample } from '../runner/fleet-under-test.ts';
import { accessHandlers } from './access-calls.ts';

it.for([
  ['clusterRestore', 'is being worked on'],
  ['clusterRecover', 'is being worked on'],
  ['clusterDestroy', 'is being worked on'],
  ['clusterRestart', 'the nodes were asked'],
] as const)('a change of the users beside a %s ends with "%s"', async ([kind, end]) => {
  const { clusterId } = storedExample;
  const parts = {
    ...fleetContext(),
    operations: { running: () => [{ kind, clusterId, operationId: 'o-00000001', title: 'Other' }] },
    nodesFor: () => Promise.reject(new Error('the nodes were asked')),
  } as unknown as Parameters<typeof accessHandlers>[0];
  parts.store.putCluster(storedExample);
  const change = { kind: 'authDisable' } as const;
  await expect(
    createRouterClient(accessHandlers(parts)).change({ clusterId, change, password: null, why: null }),
  ).rejects.toThrow(end);
});

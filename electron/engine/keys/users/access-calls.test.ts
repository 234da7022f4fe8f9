import { createRouterClient } from '@orpc/server';
import { expect, it } from 'vitest';
import { NON_DATA_RESOURCES } from '../../state/operations/operations.ts';
import { DATA_REPLACEMENT_SCOPE } from '../../changes/runner/conflicts.ts';
import { fleetContext, storedExample } from '../../changes/runner/fleet-under-test.ts';
import { accessHandlers } from './access-calls.ts';

it.for([
  [DATA_REPLACEMENT_SCOPE.changes, 'is busy with another operation'],
  [NON_DATA_RESOURCES, 'the nodes were asked'],
] as const)('a change of the users beside one of %j ends with "%s"', async ([changes, end]) => {
  const { clusterId } = storedExample;
  const deps = {
    ...fleetContext(),
    operations: { running: () => [{ changes, reserves: [], clusterId, operationId: 'o-00000001', title: 'Other' }] },
    nodesFor: () => Promise.reject(new Error('the nodes were asked')),
  } as unknown as Parameters<typeof accessHandlers>[0];
  deps.store.putCluster(storedExample);
  const change = { kind: 'authDisable' } as const;
  await expect(
    createRouterClient(accessHandlers(deps)).change({ clusterId, change, password: null, why: null }),
  ).rejects.toThrow(end);
});

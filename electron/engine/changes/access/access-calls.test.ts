import { createRouterClient } from '@orpc/server';
import { expect, it } from 'vitest';
import { ALL_BUT_DATA } from '../../state/operations/operations.ts';
import { REPLACES_DATA } from '../runner/conflicts.ts';
import { fleetContext, storedExample } from '../runner/fleet-under-test.ts';
import { accessHandlers } from './access-calls.ts';

it.for([
  [REPLACES_DATA.changes, 'is busy with another operation'],
  [ALL_BUT_DATA, 'the nodes were asked'],
] as const)('a change of the users beside one of %j ends with "%s"', async ([changes, end]) => {
  const { clusterId } = storedExample;
  const parts = {
    ...fleetContext(),
    operations: { running: () => [{ changes, reserves: [], clusterId, operationId: 'o-00000001', title: 'Other' }] },
    nodesFor: () => Promise.reject(new Error('the nodes were asked')),
  } as unknown as Parameters<typeof accessHandlers>[0];
  parts.store.putCluster(storedExample);
  const change = { kind: 'authDisable' } as const;
  await expect(
    createRouterClient(accessHandlers(parts)).change({ clusterId, change, password: null, why: null }),
  ).rejects.toThrow(end);
});

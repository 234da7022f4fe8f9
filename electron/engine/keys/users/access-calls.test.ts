import { expect, it } from 'vitest';
import { NON_DATA_RESOURCES } from '../../state/operations/operations.ts';
import { DATA_REPLACEMENT_SCOPE } from '../../changes/runner/conflicts.ts';
import { fleetContext, storedExample } from '../../changes/runner/fleet-under-test.ts';
import { type AccessChangeDeps, accessChangeCalls } from './access.ts';

it.for([
  [DATA_REPLACEMENT_SCOPE.changes, 'is busy with another operation'],
  [NON_DATA_RESOURCES, 'the nodes were asked'],
] as const)('an auth change during a cluster operation on %j ends with "%s"', async ([changes, end]) => {
  const { clusterId } = storedExample;
  const deps = {
    ...fleetContext(),
    operations: { running: () => [{ changes, reserves: [], clusterId, operationId: 'o-00000001', title: 'Other' }] },
    nodesFor: () => Promise.reject(new Error('the nodes were asked')),
  } as unknown as AccessChangeDeps;
  deps.store.putCluster(storedExample);
  const change = { kind: 'authDisable' } as const;
  await expect(accessChangeCalls.begin(deps, { order: { clusterId, change } })).rejects.toThrow(end);
});

import { expect, it } from 'vitest';
import type { StoredCluster } from '../../../state/store/records.ts';
import { type TrialLoadDeps, generateTrialLoad } from './lab-load.ts';

function partsOf(given: Partial<StoredCluster>): TrialLoadDeps {
  const cluster = { name: 'orders', lifecycle: 'provisioned', ...given } as StoredCluster;
  return {
    store: { cluster: () => cluster, getCluster: () => cluster, listMembers: () => [] },
    routes: { toPorts: () => Promise.reject(new Error('a node was called')) },
  };
}

it('the demo load generator is refused for any cluster but the local trial cluster', async () => {
  await expect(generateTrialLoad(partsOf({ origin: 'operator' }), 'c-1').next()).rejects.toThrow(/not a trial cluster/);
});

it('the demo load generator stops when its trial cluster is being destroyed, or the caller cancels', async () => {
  const end = async (given: Partial<StoredCluster>, signal?: AbortSignal) => {
    const load = generateTrialLoad(partsOf({ origin: 'lab', ...given }), 'c-1', signal);
    await load.next();
    return (await load.next()).done;
  };
  await expect(end({})).rejects.toThrow('a node was called');
  expect(await end({ lifecycle: 'destroying' })).toBe(true);
  expect(await end({}, AbortSignal.abort())).toBe(true);
});

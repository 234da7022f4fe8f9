import { expect, it } from 'vitest';
import type { StoredCluster } from '../state/store/records.ts';
import { backupLocationsOf, type ScheduledBackupDeps } from './scheduled.ts';

it('the places that are searched for scheduled backups include the hosts of former members that a disaster recovery left out', async () => {
  const node = (number: number) => ({ nodeId: `n-0000000${number}`, hostId: `db${number}`, dataFolder: null });
  const deps = {
    store: { listMembers: () => [node(1)], listLeaving: () => [{ ...node(2), former: {} }, node(3)] },
    hosts: { get: (name: string) => ({ name }) },
  } as unknown as ScheduledBackupDeps;
  const places = await backupLocationsOf(deps, { clusterId: 'c-00000001', place: 'system' } as StoredCluster);
  expect(places.map(({ host }) => host)).toEqual(['db1', 'db2']);
});

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { foundingMemberFields } from '../../state/store/records.ts';
import { FleetStore } from '../../state/store/store.ts';
import { NOW, observedExample } from '../status/observed-under-test.ts';

/** A store with the three nodes of `observedExample`. It is removed after the test. */
export function storeWithCluster(clock: () => number): FleetStore {
  const dir = mkdtempSync(join(tmpdir(), 'synod-store-'));
  const store = new FleetStore({ path: join(dir, 'fleet.db'), clock });
  onTestFinished(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });
  const { cluster, members } = observedExample({ voters: 3 });
  for (const { hostId, address } of members)
    store.putHost({
      hostId,
      name: `host-${hostId.at(-1)}`,
      address,
      port: 22,
      user: 'ops',
      auth: { kind: 'default' },
      alias: null,
      via: null,
      transport: 'builtin',
      origin: 'operator',
      addedAtUnixMs: NOW,
      facts: null,
      place: null,
    });
  store.putCluster({
    ...cluster,
    runtimeVersion: '1',
    releaseVersion: '1',
    place: 'home',
    founders: [],
    beginnings: [],
    order: undefined,
  });
  for (const member of members)
    store.putMember({ ...member, clusterId: cluster.clusterId, dataFolder: null, ...foundingMemberFields });
  return store;
}

import { isUnsupportedRelease, type UpgradeNeed, upgradeNeedFor } from '../../migrations/minimum-release.ts';
import { reseedWithoutRequest } from '../../migrations/unfinished-reseed.ts';
import type { StoredCluster } from './records.ts';
import type { FleetStore } from './store.ts';

type Store = Pick<FleetStore, 'listUnfinishedChanges'>;

/** null: this console works with the cluster's nodes. `release`: what the hosts have, if they were asked. */
export function upgradeNeedOf(
  store: Store,
  cluster: StoredCluster,
  release = cluster.releaseVersion,
): UpgradeNeed | null {
  return isUnsupportedRelease(release) ? upgradeNeedFor(cluster.name, release, blockingChange(store, cluster)) : null;
}

/** These changes can only be finished by asking the running nodes. */
function blockingChange(store: Store, cluster: StoredCluster): string | null {
  if (cluster.lifecycle === 'destroying') return 'its destruction';
  const reseed = cluster.order?.command.kind ?? reseedWithoutRequest(cluster);
  if (reseed !== null) return reseed === 'recover' ? 'a recovery' : 'a restore';
  const isOfMembers = store.listUnfinishedChanges(cluster.clusterId).some(({ kind }) => kind === 'membersChange');
  return isOfMembers ? 'a membership change' : null;
}

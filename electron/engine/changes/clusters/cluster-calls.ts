import { implement } from '@orpc/server';
import { clusterCalls } from '../../../contract/changes/clusters.ts';
import { previewAdoption } from '../sharing/adoption/adoption.ts';
import type { ClusterRecordSyncer } from '../sharing/adoption/follower.ts';
import { adoptCluster, exportCaKey, importCaKey, recordCaKeyExport } from '../sharing/adoption/sharing.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { readClusterRecordStatus } from '../sharing/record/shared-record.ts';
import { getClientAccess, configureCluster } from './cluster-acts.ts';

const os = implement(clusterCalls);

export function clusterHandlers(deps: ProvisioningDeps, follower: ClusterRecordSyncer) {
  return os.router({
    configure: os.configure.handler(({ input }) => configureCluster(deps, input)),
    access: os.access.handler(({ input }) => getClientAccess(deps, input)),
    shared: os.shared.handler(({ input }) => readClusterRecordStatus(deps, deps.store.cluster(input.clusterId))),
    previewAdoption: os.previewAdoption.handler(({ input }) => previewAdoption(deps, input)),
    adopt: os.adopt.handler(async ({ input }) => {
      const adoption = await adoptCluster(deps, input);
      await follower.follow(adoption.clusterId, { isForced: true });
      return adoption;
    }),
    exportKeys: os.exportKeys.handler(({ input }) => exportCaKey(deps, input)),
    noteKeysSaved: os.noteKeysSaved.handler(({ input }) => recordCaKeyExport(deps, input)),
    importKeys: os.importKeys.handler(({ input }) => importCaKey(deps, input)),
  });
}

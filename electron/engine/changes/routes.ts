/** Routes the calls that read hosts, backups and cluster files, or manage the lab. Handlers with more logic are in the `*-calls.ts` of their feature. */
import { implement } from '@orpc/server';
import { backupCalls } from '../../contract/changes/backup.ts';
import { clusterFileCalls } from '../../contract/changes/cluster-files.ts';
import { labCalls } from '../../contract/changes/lab.ts';
import { type PreflightRequest, preflightCalls } from '../../contract/changes/preflight.ts';
import type { HostContext } from '../hosts/registry/context.ts';
import { readBackup } from '../backups/backup-file.ts';
import { type BackupDeps, beginBackup, listTakenBackups } from '../backups/backups.ts';
import { browseFolder } from '../backups/browse-folder.ts';
import type { FetchedBackups } from '../backups/fetched.ts';
import {
  mergeBackupListings,
  listBackupsAt,
  listBackupsPerLocation,
  backupLocationsOf,
  type ScheduledBackupDeps,
  withArchivedSegments,
} from '../backups/scheduled.ts';
import { testBackup } from '../backups/test-backup.ts';
import { addClusterFileHosts, resolveClusterFileHosts } from './cluster-file/file-hosts.ts';
import type { ClusterFileDeps } from './cluster-file/parts.ts';
import { readClusterFile } from './cluster-file/read-file.ts';
import { exportClusterFile } from './cluster-file/write-file.ts';
import { configuredRecipients, confirmedRecipients } from './clusters/backup-recipients.ts';
import type { ProvisioningDeps } from './install/cluster/rollout.ts';
import { singleHostPreflight, runPreflight } from './hosts/checks/preflight.ts';
import { saveOldGeneration } from './generations/restore/save-set-aside.ts';
import { beginLabDown, beginLabUp, beginTrialCluster, type LabDeps, viewLab } from './hosts/lab/lab-fleet.ts';
import { generateTrialLoad } from './hosts/lab/lab-load.ts';

export function preflightHandlers(deps: HostContext) {
  const os = implement(preflightCalls);
  const { hostView } = deps;
  const check = async (request: PreflightRequest, signal = new AbortController().signal) => {
    const { hosts, links } = await runPreflight(deps, request, signal);
    return { hosts: hosts.map(({ hostId, items }) => ({ host: hostView(hostId), items })), links };
  };
  return os.router({
    check: os.check.handler(async ({ input: { hostId }, signal }) => {
      const { hosts } = await check(singleHostPreflight(hostId), signal);
      return hosts[0] ?? { host: hostView(hostId), items: [] };
    }),
    preflight: os.preflight.handler(({ input, signal }) => check(input, signal)),
  });
}

export function backupHandlers(deps: ProvisioningDeps & ScheduledBackupDeps, fetched: FetchedBackups) {
  const os = implement(backupCalls);
  const taking: BackupDeps = {
    ...deps,
    fromDisks: (request, at) => saveOldGeneration(deps, request, at),
    recipientsOf: (cluster) => confirmedRecipients(deps, cluster),
  };
  return os.router({
    take: os.take.handler(({ input }) => beginBackup(taking, input)),
    list: os.list.handler(({ input }) => listTakenBackups(taking, input.clusterId)),
    browse: os.browse.handler(({ input }) => browseFolder(input.folder)),
    verify: os.verify.handler(({ input }) => readBackup(input.path)),
    test: os.test.handler(({ input }) => testBackup(deps, input.clusterId)),
    scheduled: os.scheduled.handler(async ({ input: { clusterId } }) => {
      const locations = await backupLocationsOf(deps, deps.store.cluster(clusterId));
      const found = mergeBackupListings(await withArchivedSegments(await listBackupsPerLocation(locations, clusterId)));
      const { behind, cluster } = deps.nodes.status(clusterId);
      const newer = behind && { place: `new locations of ${cluster.name}`, reason: behind.message.replace(/\.$/, '') };
      return newer ? { ...found, unknown: [...found.unknown, newer] } : found;
    }),
    stored: os.stored.handler(({ input }) => listBackupsAt(deps, input.location, input.login)),
    open: os.open.handler(async ({ input }) => ({ path: await fetched.open(input) })),
    close: os.close.handler(({ input }) => fetched.close(input.path)),
    // A scheduled backup must be available when all hosts are lost.
    save: os.save.handler(({ input }) => fetched.save(input, (cluster) => configuredRecipients(deps, cluster))),
  });
}

export function clusterFileHandlers(deps: ClusterFileDeps) {
  const os = implement(clusterFileCalls);
  return os.router({
    write: os.write.handler(async ({ input }) => ({ text: await exportClusterFile(deps, input.clusterId) })),
    addHosts: os.addHosts.handler(async ({ input: { text, source, folder } }) => ({
      waiting: await addClusterFileHosts(
        deps,
        await resolveClusterFileHosts(deps, readClusterFile(text, source), folder),
      ),
    })),
  });
}

export function labHandlers(deps: LabDeps) {
  const os = implement(labCalls);
  return os.router({
    status: os.status.handler(() => viewLab(deps)),
    createTrialCluster: os.createTrialCluster.handler(({ input }) => beginTrialCluster(deps, input.nodes)),
    up: os.up.handler(({ input }) => beginLabUp(deps, input.hosts)),
    load: os.load.handler(({ input, signal }) => generateTrialLoad(deps, input.clusterId, signal)),
    down: os.down.handler(() => beginLabDown(deps)),
  });
}

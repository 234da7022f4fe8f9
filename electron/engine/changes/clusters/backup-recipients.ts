/** Finds the keys that a cluster's backups are encrypted to, also if another console has set them. */
import { FailureError } from '../../state/failures/failure.ts';
import { knownClusterRecord } from '../../state/store/known-records.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { newestDuties } from '../sharing/adoption/adopted-keys.ts';
import { scanHost } from '../sharing/adoption/found-on-host.ts';

const HOST_TIMEOUT_MS = 15_000;

/** Empty: backups are not encrypted. Throws FailureError `refused` if the setting may have changed and cannot be read. */
export async function configuredRecipients(deps: ProvisioningDeps, cluster: StoredCluster): Promise<readonly string[]> {
  const { clusterId, name, duties } = cluster;
  const revision = duties?.revision ?? 0;
  const { behind, members } = deps.nodes.status(clusterId);
  const isOutdated = behind !== undefined || members.some(({ sample }) => (sample?.dutiesRevision ?? 0) > revision);
  const mayBeOutdated = isOutdated || Boolean(knownClusterRecord(deps.store, clusterId)?.unread?.length);
  const nodes = mayBeOutdated ? await nodesOnHosts(deps, clusterId) : [];
  if (isOutdated && nodes.length === 0)
    throw new FailureError({
      kind: 'refused',
      message: `Another console has changed ${name}, and its encryption setting could not be read from any host. No file was written.`,
      nextStep: 'Specify the key to encrypt the backup to, or turn encryption off for this backup.',
    });
  const onHosts = newestDuties(nodes)?.duties;
  return (onHosts && onHosts.revision > revision ? onHosts : duties)?.backups?.recipients ?? [];
}

/** Skips the hosts that do not answer. */
async function nodesOnHosts(deps: ProvisioningDeps, clusterId: string) {
  const options = { withKeys: true, signal: AbortSignal.timeout(HOST_TIMEOUT_MS) };
  const all = deps.store.listMembers(clusterId).map(({ hostId }) => hostId);
  const reachable = all.filter((hostId) => deps.port.isReachable(hostId));
  const scans = (reachable.length > 0 ? reachable : all).map((hostId) =>
    scanHost(deps, deps.hosts.get(hostId), options).catch(() => []),
  );
  const found = (await Promise.all(scans)).flat();
  return found.flatMap(({ nodes }) => nodes).filter(({ config }) => config?.clusterId === clusterId);
}

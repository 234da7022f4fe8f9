/** Finds the keys that a cluster's backups are encrypted to, also if another console has set them. */
import { FailureError } from '../../state/failures/failure.ts';
import { knownClusterRecord } from '../../state/store/known-records.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { newestDuties } from '../sharing/adoption/adopted-keys.ts';
import { scanHost } from '../sharing/adoption/found-on-host.ts';

const HOST_TIMEOUT_MS = 15_000;
const CHOOSE_KEY = 'Specify the key to encrypt the backup to, or turn encryption off for this backup.';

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
      nextStep: CHOOSE_KEY,
    });
  return newestRecipients(cluster, nodes);
}

/**
 * For a backup of the live data. Without SSH, the nodes' client ports may still deliver it, while nothing tells whether
 * another console has turned encryption on. Throws FailureError `refused` instead of letting that be written in clear.
 */
export async function confirmedRecipients(deps: ProvisioningDeps, cluster: StoredCluster): Promise<readonly string[]> {
  const { clusterId, name } = cluster;
  const recipients = await configuredRecipients(deps, cluster);
  const isInTouch = deps.store.listMembers(clusterId).some(({ hostId }) => deps.port.isReachable(hostId));
  if (recipients.length > 0 || isInTouch) return recipients;
  const nodes = await nodesOnHosts(deps, clusterId);
  if (nodes.length > 0) return newestRecipients(cluster, nodes);
  throw new FailureError({
    kind: 'refused',
    message: `No host of ${name} responds over SSH, so it is unknown whether its backups must be encrypted. No file was written.`,
    nextStep: CHOOSE_KEY,
  });
}

function newestRecipients({ duties }: StoredCluster, nodes: Parameters<typeof newestDuties>[0]): readonly string[] {
  const onHosts = newestDuties(nodes)?.duties;
  return (onHosts && onHosts.revision > (duties?.revision ?? 0) ? onHosts : duties)?.backups?.recipients ?? [];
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

/**
 * What a cluster on new hosts takes over from the cluster of its backup. Under the same name it replaces that cluster,
 * which is lost. Under another name it is a copy. Changes nothing.
 */
import { X509Certificate } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { ClusterDefinition } from '../../../../../cluster-node/shared/contract/services/definition.ts';
import { isCertificateRevoked } from '../../../../../cluster-node/shared/contract/cluster/trust.ts';
import {
  S3_KEY_SECRET_NAME,
  S3_TOKEN_SECRET_NAME,
} from '../../../../../cluster-node/shared/contract/services/backups.ts';
import type { DutySecrets } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import type { BackupManifest, RestoreRequest } from '../../../../contract/changes/backup.ts';
import type { CertificateRevocation } from '../../../../contract/changes/cas.ts';
import { labelOf } from '../../../../contract/model/labels.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import { settingsChangeTo } from '../../../../contract/model/settings.ts';
import { definitionOfCluster } from '../../../backups/definition.ts';
import type { KeyPair } from '../../../state/certificates/certificates.ts';
import { loadDuties } from '../../../state/certificates/duty-secrets.ts';
import { firstCertificateOf, type IntermediateIssuer } from '../../../state/certificates/issuer.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { memberPortsAt } from '../../install/host/planned-host.ts';
import { wasDestroyedHere } from '../../../state/store/destroyed-clusters.ts';

export interface Inheritance {
  /** null: the backup has no definition, so the cluster gets the defaults. */
  readonly definition: ClusterDefinition | null;
  readonly revoked: readonly CertificateRevocation[];
  /** The request with the definition's values wherever it gave none. */
  readonly request: RestoreRequest;
  /** The definition's settings that do not fit the new hosts. */
  readonly unfit: readonly ('leaderSite' | 'listenMetrics')[];
  /** null: the cluster is a copy. */
  readonly service: InheritedService | null;
}

/** What only the lost cluster's successor gets. */
export interface InheritedService {
  /** The lost cluster, if this console knows it. The restore then begins its next generation. */
  readonly known: StoredCluster | null;
  /** This console has destroyed the backup's cluster. */
  readonly wasDestroyed: boolean;
  /** Names the backup's cluster, if that is not the known one. */
  readonly otherSource: string | null;
  /** null: the CA key is not on this computer. */
  readonly pair: KeyPair | null;
  readonly authorities: readonly string[];
  /** null: the cluster's own CA signs for the nodes, or the intermediate's key is not on this computer. */
  readonly issuer: IntermediateIssuer | null;
  readonly secrets: DutySecrets;
}

/**
 * `manifest` null: an etcd snapshot. `known`: the stored cluster that the restore replaces.
 * `standbyOf`: the new cluster is the standby of this one, and gets what a successor would.
 */
export async function findInheritance(
  deps: ClusterContext,
  order: RestoreRequest,
  {
    manifest,
    known,
    standbyOf = null,
  }: { manifest: BackupManifest | null; known: StoredCluster | null; standbyOf?: StoredCluster | null },
): Promise<Inheritance> {
  const backedUp = manifest?.definition ?? null;
  const definition = known
    ? { ...(await definitionOfCluster(deps, known)), clientLimits: backedUp?.clientLimits ?? [] }
    : standbyOf
      ? await definitionOfCluster(deps, standbyOf)
      : backedUp;
  const stored = known ?? standbyOf;
  const revoked = revocationsOf(stored ?? (manifest && deps.store.getCluster(manifest.clusterId)), manifest);
  if (definition === null) return { definition, revoked, request: order, unfit: [], service: null };
  const source = stored ?? (manifest?.clusterName === order.name ? manifest : null);
  const service = source && {
    known,
    wasDestroyed: wasDestroyedHere(deps.store, source.clusterId),
    otherSource:
      manifest && manifest.clusterId !== source.clusterId ? `${manifest.clusterName} (${manifest.clusterId})` : null,
    ...(await findKeys(deps, definition, source.clusterId)),
    secrets: stored
      ? ((await loadDuties(deps.keysOf(stored.clusterId).dir, stored))?.secrets ?? {})
      : s3Secrets(definition, order),
  };
  const unfit = unfitSettings(deps, definition, order);
  const inherited = {
    ...settingsChangeTo(definition.settings),
    ...Object.fromEntries(unfit.map((name) => [name, null])),
  };
  const { heartbeatMs, electionTimeoutMs, place } = definition;
  // Trial hosts share an address, and choose free ports.
  const ports =
    service && order.hostIds.every((id) => deps.hosts.get(id).origin !== 'lab') ? definition.ports : undefined;
  const request = {
    ...order,
    settings: { ...inherited, ...order.settings },
    timeouts: order.timeouts ?? { heartbeatMs, electionTimeoutMs },
    place: order.place ?? (service && place === 'system' ? place : undefined),
    peerPort: order.peerPort ?? ports?.peerPort ?? null,
    clientPort: order.clientPort ?? ports?.clientPort ?? null,
  };
  return { definition, revoked, request, unfit, service };
}

/** The console may know of revocations after the backup, and the backup of some that the console has missed. */
function revocationsOf(stored: StoredCluster | null, manifest: BackupManifest | null): CertificateRevocation[] {
  const own = stored?.trust?.revoked ?? [];
  const others = (manifest?.definition?.revoked ?? []).filter(
    (one) => !isCertificateRevoked(own, { ...one, serialNumber: one.serial }),
  );
  return [...own, ...others.map((one) => ({ ...one, name: null, atUnixMs: manifest?.createdAtUnixMs ?? 0 }))];
}

/** Searches all key folders: an export keeps the id of the cluster that it came from, whatever was restored since. */
async function findKeys({ keysOf, cas }: ClusterContext, definition: ClusterDefinition, clusterId: string) {
  const { authorities, issuer: chain } = definition;
  const bornAt = (certificate: string) => new X509Certificate(certificate).validFromDate.getTime();
  const folders = await readdir(dirname(keysOf(clusterId).dir)).catch(() => []);
  const issuerWith = (key: string | null | undefined) => (chain && key ? { chain, key } : null);
  const stored = issuerWith(chain && cas.keyOf(firstCertificateOf({ chain })));
  for (const id of [clusterId, ...folders.filter((name) => name.startsWith('c-'))]) {
    const { pair } = await keysOf(id).authorityHere();
    if (pair === null) continue;
    // A CA that has replaced those of the backup is the only one that clients still use.
    const isNewer = id === clusterId && authorities.every((one) => bornAt(one) < bornAt(pair.certificate));
    if (!isNewer && !authorities.includes(pair.certificate)) continue;
    const own = await keysOf(id).issuer();
    return { pair, authorities: isNewer ? [pair.certificate] : authorities, issuer: own?.key ? own : stored };
  }
  return { pair: null, authorities, issuer: stored };
}

/** The login that has read the backup may have fewer rights than the nodes' login, unless it is the same. */
function s3Secrets({ duties }: ClusterDefinition, { login }: RestoreRequest): DutySecrets {
  const store = duties?.backups?.store;
  if (store?.kind !== 's3' || login?.accessKey !== store.accessKey) return {};
  const { secretKey, sessionToken } = login;
  return { [S3_KEY_SECRET_NAME]: secretKey, ...(sessionToken && { [S3_TOKEN_SECRET_NAME]: sessionToken }) };
}

function unfitSettings({ hosts, store }: ClusterContext, { settings }: ClusterDefinition, order: RestoreRequest) {
  const { leaderSite, listenMetrics } = settings;
  const placed = order.hostIds.map((hostId) => hosts.get(hostId));
  const taken = placed.flatMap((host) => memberPortsAt(store, nodeAddressesOf(host).address));
  const isUnfit = {
    leaderSite: leaderSite !== undefined && placed.every((host) => labelOf(host, 'site') !== leaderSite),
    listenMetrics: taken.some(({ port }) => port === listenMetrics?.port),
  };
  return (['leaderSite', 'listenMetrics'] as const).filter(
    (name) => isUnfit[name] && order.settings?.[name] === undefined,
  );
}

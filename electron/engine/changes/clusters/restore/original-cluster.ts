/** A restore under the original name replaces the backup's cluster, even if this console does not know that cluster. */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { STANDBY_KEY_SECRET_NAME } from '../../../../../cluster-node/shared/contract/services/standby.ts';
import type { BackupManifest } from '../../../../contract/changes/backup.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { EtcdCallError } from '../../../hosts/etcd/call-error.ts';
import { EtcdClient } from '../../../hosts/etcd/client.ts';
import { etcdClusterIdOf } from '../../../hosts/etcd/cluster-id.ts';
import { authorityNameOf } from '../../../state/certificates/certificates.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import { wasDestroyedHere } from '../../../state/store/destroyed-clusters.ts';
import {
  beginPair,
  otherSidesOf,
  pairRoleOf,
  pairsAs,
  pairsOfService,
  standbysOf,
} from '../../../state/store/pure/pairs.ts';
import { endpointOf, type Pair, type StoredCluster, type StoredMember } from '../../../state/store/records.ts';
import type { SourceDuty } from '../../install/cluster/duties.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { isTlsFailure } from '../../install/host/not-serving.ts';
import type { Inheritance } from './inheritance.ts';

/** Long enough for one lost packet while connecting. */
const TIMEOUTS = { callMs: 2000, connectMs: 2500, isPatient: true };
/** The node has shown a certificate of the cluster's CA, and has then refused this console, which shows none. */
const OF_OWN_NODE = /^ERR_SSL_.*_ALERT_|^CERT_HAS_EXPIRED$/;

/** The backup's cluster, with its pairs as the other clusters of this console know them. */
function originalOf({ store }: ClusterContext, { clusterId, clusterName: name }: BackupManifest) {
  const all = store.listClusters().flatMap(({ pairs = [] }) => pairs);
  return { clusterId, name, pairs: pairsOfService(all, clusterId) };
}

const authoritiesOf = ({ definition, service }: Inheritance) =>
  [definition?.authorities, definition?.issuer?.slice(-1), service?.authorities].flatMap((some) => some ?? []).join('');

/** Refuses while the original cluster, or another side of its pair, may serve the clients. */
export async function inspectOriginal(
  deps: ClusterContext,
  manifest: BackupManifest,
  inheritance: Inheritance,
): Promise<{ refusals: Advice[]; risks: Risk[] }> {
  const original = originalOf(deps, manifest);
  const { name, clusterId } = original;
  const heir = otherSidesOf(original)
    .flatMap((side) => deps.store.getCluster(side.clusterId ?? '') ?? [])
    .find((other) => !['standby', 'frozen'].includes(pairRoleOf(other) ?? '') && other.name !== name);
  if (heir) {
    const text = `${heir.name} serves the clients of ${name}, so both would accept writes. Restore the backup into ${heir.name}, or choose another name for a copy.`;
    return { refusals: [advice(text, { kind: 'restoreInPlace', cluster: heir.name })], risks: [] };
  }
  if (wasDestroyedHere(deps.store, clusterId)) return { refusals: [], risks: [] };
  const endpoints = manifest.definition?.endpoints ?? [];
  // A CA that has replaced the backup's is named after the side that served at the time.
  const issuers = [original, ...otherSidesOf(original)].flatMap((side) => side.clusterId ?? []).map(authorityNameOf);
  const answers = await Promise.all(endpoints.map((endpoint) => whoAnswers(deps, { endpoint, issuers }, inheritance)));
  const [alive, strangers] = ['node', 'stranger'].map((who) => endpoints.filter((_, at) => answers[at] === who));
  if (alive?.length) {
    const text = `${name} is not lost: ${formatList(alive)} ${alive.length === 1 ? 'responds' : 'respond'}. Choose another name for a copy. Or adopt the cluster from one of its hosts, and then restore the backup in place or recover the cluster.`;
    return { refusals: [advice(text, { kind: 'adoptCluster', cluster: name })], risks: [] };
  }
  const sentences = [
    `This replaces the cluster ${name} (${clusterId}), and gives up all its writes after the backup.`,
    ...standbysOf(original).map(
      (one) => `Its standby ${one.name} may have those writes, so consider promoting it instead.`,
    ),
  ];
  const risks: Risk[] = [{ kind: 'deletion', subject: name, text: sentences.join(' ') }];
  if (strangers?.length) {
    const text = `A server with another CA responds at ${formatList(strangers)}. If that is ${name} with a newer CA, both clusters accept writes, and nothing freezes it.`;
    risks.push({ kind: 'loss', text });
  } else if (!canFreezeOriginal(inheritance)) {
    const why =
      endpoints.length === 0
        ? `The backup does not say where ${name} runs`
        : `The CA key of ${name} was not imported on this console`;
    const text = `${why}, so nothing can freeze that cluster. If its hosts return, both clusters accept writes.`;
    risks.push({ kind: 'loss', text });
  }
  return { refusals: [], risks };
}

/** Asks from this computer and from each new host. It needs no CA key, because a TLS handshake is a sign of life. */
async function whoAnswers(
  { routes }: ClusterContext,
  { endpoint, issuers }: { endpoint: string; issuers: readonly string[] },
  inheritance: Inheritance,
) {
  const tls = { ca: authoritiesOf(inheritance), cert: undefined, key: undefined };
  const paths = [{ endpoint }, ...inheritance.request.hostIds.map((id) => routes.throughHost(id, endpoint, 'tunnel'))];
  const ends = await Promise.allSettled(
    paths.map(async (path) => {
      const client = new EtcdClient({ ...path, tls }, TIMEOUTS);
      await client.get('synod/verify/').finally(() => client.close());
    }),
  );
  const errors = ends.flatMap((end) => (end.status === 'rejected' ? [end.reason as unknown] : []));
  const isOfNode = (error: unknown) =>
    error instanceof EtcdCallError &&
    (error.kind !== 'notSent' ||
      issuers.includes(error.issuer ?? '') ||
      OF_OWN_NODE.test((error.cause as NodeJS.ErrnoException | undefined)?.code ?? ''));
  if (errors.length < ends.length || errors.some(isOfNode)) return 'node';
  return errors.some(isTlsFailure) ? 'stranger' : 'nobody';
}

/** Whether the restored cluster can freeze the original. Only a certificate of the original's CA lets it. */
export function canFreezeOriginal({ service, definition }: Inheritance): boolean {
  return (
    service?.known === null && !service.wasDestroyed && service.pair !== null && Boolean(definition?.endpoints?.length)
  );
}

/** Makes the restored cluster the original's successor. Call it once the cluster's keys are saved. */
export async function succeedOriginal(
  deps: ClusterContext,
  { cluster, members }: { cluster: StoredCluster; members: readonly StoredMember[] },
  { manifest, inheritance }: { manifest: BackupManifest; inheritance: Inheritance },
): Promise<{ pairs: Pair[]; guarded?: SourceDuty }> {
  const original = originalOf(deps, manifest);
  const { clusterId } = original;
  const name = `${original.name} (${clusterId})`;
  // The new nodes may have the addresses of the old ones.
  const endpoints = manifest.definition?.endpoints?.filter((one) => !members.map(endpointOf).includes(one)) ?? [];
  if (!canFreezeOriginal(inheritance) || endpoints.length === 0) {
    const source = pairsAs('standby', original, 'orphaned').at(-1)?.source ?? { name, clusterId };
    return { pairs: original.pairs ? beginPair(cluster, source, 'detached') : [] };
  }
  const keys = deps.keysOf(cluster.clusterId);
  await keys.ensure();
  const { cert, key } = await keys.consoleTls();
  const etcdClusterId = etcdClusterIdOf(clusterId);
  const source = { name, clusterId, etcdClusterId, endpoints, ca: authoritiesOf(inheritance), cert };
  return {
    pairs: beginPair(cluster, source, 'promoted').map((pair) => ({ ...pair, isRestored: true })),
    guarded: { source, secrets: { [STANDBY_KEY_SECRET_NAME]: key } },
  };
}

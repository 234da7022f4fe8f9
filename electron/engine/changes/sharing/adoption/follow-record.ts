/** Imports a newer record automatically, unless this console would have to trust something new. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Failure } from '../../../../contract/model/model.ts';
import { nodeKeysDigestOf } from '../../../state/certificates/node-keys.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { areRivals } from '../../../state/store/pure/generation-order.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ApplyContext, ClusterContext } from '../../install/host/context.ts';
import { isNewerClusterRecord } from '../record/judge.ts';
import { clusterRecordCheckContextOf } from '../record/read-host-records.ts';
import { nameIn } from './found-cluster.ts';
import { scanHost } from './found-on-host.ts';
import { hostOfMember, remainingMembers } from './recorded-hosts.ts';
import { type ClusterRecordSearchResult, searchForClusterRecord } from './search.ts';
import { importClusterRecord, importUnreadNodeFiles } from './take-record.ts';

export interface ClusterRecordSyncOptions {
  /** The hosts to ask. They have answered just now. */
  readonly hostIds: readonly string[];
  /** Ids of the cluster's other hosts. */
  readonly silent: readonly string[];
  /** Another console holds the lock. */
  readonly isChanging: boolean;
  readonly signal: AbortSignal;
}

/** Throws FailureError `behind` if only the operator can decide, and the errors of `searchForClusterRecord` and `importClusterRecord`. */
export async function syncClusterRecord(
  deps: ApplyContext,
  cluster: StoredCluster,
  following: ClusterRecordSyncOptions,
): Promise<void> {
  const { hostIds, silent, isChanging, signal } = following;
  const request = { hostIds: [...hostIds], cluster: cluster.clusterId, authority: null };
  const search = await searchForClusterRecord(deps, request, { withKeys: true, place: cluster.place, silent, signal });
  const judging = await clusterRecordCheckContextOf(deps, cluster);
  const { signed, rivals, evidence } = search.newest;
  if (areRivals(judging.cluster, signed.record.cluster, evidence)) return;
  const isKnown = signed.digest === judging.known?.digest;
  const hasNewRival = isKnown && !rivals.every((one) => judging.known?.rivals?.includes(one));
  if (!isKnown && !isNewerClusterRecord(signed, judging, evidence)) return;
  const obstacle = obstacleToImport(deps, search);
  if (obstacle !== null) throw behind(cluster, search, obstacle);
  if (!isKnown || hasNewRival) await importClusterRecord(deps, search, { isChanging });
  else await importUnreadNodeFiles(deps, search, { isChanging });
}

/**
 * Whether most nodes use other certificates than this console has for them. A console that replaces a lost CA cannot
 * sign a record until the nodes trust its new CA, so only the nodes show that change.
 */
export async function hasOtherCertificates({ store, nodes, keysOf }: ClusterContext, clusterId: string) {
  const [keys, members] = [keysOf(clusterId), store.listMembers(clusterId)];
  if ((await keys.rotation.current()) !== null) return false;
  const differences = members.map(async (member) => {
    const [loaded, own] = [nodes.observations.node(member.nodeId)?.sample?.certificates, await keys.known(member)];
    return loaded !== undefined && own !== null && loaded.digest !== nodeKeysDigestOf(own);
  });
  return isMajority((await Promise.all(differences)).filter(Boolean).length, members.length);
}

/** Another console may have destroyed the cluster, and created a new one under its name. null: these hosts have none. */
export async function findNamesake(
  deps: ClusterContext,
  { clusterId, name, place }: StoredCluster,
  hostIds: readonly string[],
): Promise<Failure | null> {
  const options = { withKeys: false, place, signal: deps.background.signal };
  const scans = await Promise.all(hostIds.map((one) => scanHost(deps, deps.hosts.get(one), options).catch(() => [])));
  for (const { host, records } of scans.flat())
    for (const [otherId, text] of records)
      if (otherId !== clusterId && nameIn(text) === name)
        return new FailureError({
          kind: 'behind',
          host: host.name,
          message: `This console is behind: the hosts of ${name} now serve a different cluster of the same name (${otherId}, not ${clusterId}).`,
          nextStep: `Destroy ${name} here, which deletes only what is left of the old cluster. Then adopt the new cluster.`,
          remedies: [
            { kind: 'destroyCluster', cluster: name },
            { kind: 'adoptCluster', host: host.name, cluster: name },
          ],
        }).failure;
  return null;
}

interface Obstacle {
  readonly cause: string;
  readonly effect: string;
}

/** What this console would have to trust or give up for the record. null: nothing. */
export function obstacleToImport({ store }: ClusterContext, search: ClusterRecordSearchResult): Obstacle | null {
  const { newest, found, here, trusted } = search;
  const { record } = newest.signed;
  const unknown = trusted.filter((one) => !here.certificates.includes(one)).map(certificateFingerprint);
  if (unknown.length > 0)
    return {
      cause: `the nodes trust the CA ${formatList(unknown)}, which this console does not know`,
      effect: 'trust that CA',
    };
  if (here.pair !== null && !trusted.includes(here.pair.certificate))
    return { cause: 'the nodes do not trust the CA whose key is on this computer', effect: 'delete that key' };
  const hosts = remainingMembers(store, record).flatMap((member) =>
    hostOfMember(store, { found, record }, member) === null
      ? `${member.name} is on ${member.host.name} (${member.host.address})`
      : [],
  );
  return hosts.length === 0
    ? null
    : { cause: `${formatList(hosts)}, which this console does not know`, effect: 'add the missing hosts' };
}

function behind({ name }: StoredCluster, { newest }: ClusterRecordSearchResult, obstacle: Obstacle): FailureError {
  const { title, who } = newest.signed.record.lastOperation;
  const { host } = newest;
  return new FailureError({
    kind: 'behind',
    host,
    message: `This console is behind: ${obstacle.cause}. The last change of ${name} was "${title}" by ${who}.`,
    nextStep: `Adopt the cluster again to ${obstacle.effect}.`,
    remedies: [{ kind: 'adoptCluster', host, cluster: name }],
  });
}

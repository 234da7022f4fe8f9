/** Finds a cluster's newest valid record, on the given hosts and on the other hosts of this fleet that it names. */
import type { AdoptionRequest } from '../../../../contract/changes/adoption.ts';
import type { LocalCertificateAuthority } from '../../../state/certificates/cluster-keys.ts';
import { certificateFingerprint } from '../../../state/certificates/validity.ts';
import { type ClusterHistory, commitEvidenceOf } from '../../../state/store/pure/generation-order.ts';
import type { StoredHost } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { samplesOfNodes } from '../record/read-host-records.ts';
import {
  acceptedAuthorities,
  clusterIdIn,
  type NewestClusterRecord,
  newestClusterRecord,
  trustedAuthorities,
} from './found-cluster.ts';
import { type HostScanResult, scanHost, type HostScanOptions } from './found-on-host.ts';
import { candidateHostsFor } from './recorded-hosts.ts';

export interface ClusterRecordSearchResult {
  readonly newest: NewestClusterRecord;
  readonly found: readonly HostScanResult[];
  /** Ids of the hosts that answered. */
  readonly answered: readonly string[];
  readonly unreached: readonly { readonly host: StoredHost; readonly error: unknown }[];
  readonly here: LocalCertificateAuthority;
  /** This console knew the record's CA already, or the operator gave its fingerprint. */
  readonly isAuthorityKnown: boolean;
  /** Certificates of the CAs that the nodes trust, as PEM. */
  readonly trusted: readonly string[];
}

interface RecordSearchResultOptions extends Pick<HostScanOptions, 'withKeys' | 'place'> {
  readonly signal?: AbortSignal;
  /** Ids of the hosts not to wait for. */
  readonly silent?: readonly string[];
}

/**
 * Changes nothing. Throws FailureError `noRecord`, `whichCluster`, `recordNotOurs`, `behind`, `authoritiesDiffer`,
 * `wrongAuthority`, and the first host's error if none answers.
 */
export async function searchForClusterRecord(
  deps: ClusterContext,
  request: AdoptionRequest,
  { signal = new AbortController().signal, silent = [], ...options }: RecordSearchResultOptions,
): Promise<ClusterRecordSearchResult> {
  const found: HostScanResult[] = [];
  const answered: string[] = [];
  const unreached: ClusterRecordSearchResult['unreached'][number][] = [];
  const asked = new Set<string>();
  const ask = async (hosts: readonly StoredHost[]) => {
    for (const { hostId } of hosts) asked.add(hostId);
    const ends = await Promise.allSettled(hosts.map((host) => scanHost(deps, host, { ...options, signal })));
    for (const [at, end] of ends.entries()) {
      const host = hosts[at] as StoredHost;
      if (end.status === 'rejected') unreached.push({ host, error: end.reason });
      else {
        found.push(...end.value);
        answered.push(host.hostId);
      }
    }
  };
  await ask(request.hostIds.map((hostId) => deps.hosts.get(hostId)));
  if (answered.length === 0) throw unreached[0]?.error;
  const clusterId = clusterIdIn(found, request.cluster);
  const here = await deps.keysOf(clusterId).authorityHere();
  const own = [deps.store.getCluster(clusterId) ?? []].flat();
  const evidenceWith = (recorded: readonly ClusterHistory[]) =>
    commitEvidenceOf([...own, ...recorded], samplesOfNodes(deps, clusterId));
  for (;;) {
    const belief = { clusterId, here: here.certificates, fingerprint: request.authority };
    const { authorities, isKnown: isAuthorityKnown } = acceptedAuthorities(found, belief);
    const newest = newestClusterRecord(found, { clusterId, authorities }, evidenceWith);
    const { record } = newest.signed;
    const named = new Set(record.members.flatMap((member) => candidateHostsFor(deps.store, { found, record }, member)));
    const more = [...named].filter(({ hostId }) => !asked.has(hostId) && !silent.includes(hostId));
    if (more.length > 0) {
      // These hosts may have an even newer record, which names further hosts.
      await ask(more);
      continue;
    }
    const signer = authorities.find((one) => certificateFingerprint(one) === newest.signed.authority) ?? '';
    const trusted = trustedAuthorities(found, clusterId, signer);
    return { newest, found, answered, unreached, here, isAuthorityKnown, trusted };
  }
}

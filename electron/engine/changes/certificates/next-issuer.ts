/** Which intermediate signs after a replacement of certificates, and whether the order can bring it. */

import type { RotateOrder } from '../../../contract/certificates.ts';
import { EMPTY_TRUST } from '../../state/certificates/client-trust.ts';
import { refuseWhatGoRefuses } from '../../state/certificates/go-rules.ts';
import { endOfChain, type Issuer, isSameRoot, whyCannotSign } from '../../state/certificates/issuer.ts';
import { namesForClients, namesInEffect } from '../../state/certificates/names.ts';
import type { Round } from '../../state/certificates/next-round.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { objections } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { ClusterWork } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { refusedBy } from '../runner/admission.ts';
import { earlierReleases } from './trust-change.ts';

interface Asked {
  readonly order: Pick<RotateOrder, 'authority' | 'ca'>;
  readonly round: Round;
  readonly hasKey: boolean;
}

/** null: the cluster's own authority. Changes nothing. Throws FailureError `notFound`, `badCa`, `caCannotSign`, `refused`. */
export async function nextIssuer(
  { parts, cluster }: { parts: ClusterContext; cluster: StoredCluster },
  asked: Asked,
): Promise<Issuer | null> {
  const { ca } = asked.order;
  const keys = parts.keysOf(cluster.clusterId);
  const nowUnixMs = parts.clock();
  const present = await keys.issuers.last();
  const wanted = ca === undefined ? present : ca === null ? null : parts.cas.get(ca);
  const hasExpired = present !== null && endOfChain(present) <= nowUnixMs;
  if (!isSameRoot(present, wanted)) refuseOtherRoot(cluster.name, { ...asked, hasExpired });
  if (wanted === null) return null;
  // An earlier release may have imported it. One that is in use already must stay renewable.
  if (wanted.chain.join() !== present?.chain.join()) refuseWhatGoRefuses(wanted.chain);
  // The cluster's own authority can be replaced without the intermediate's key. The nodes then keep what it has signed.
  const isKept = wanted.key === null && !hasExpired && (asked.round !== 'renew' || asked.order.authority);
  const hosts = parts.store
    .listMembers(cluster.clusterId)
    .flatMap((member) => namesForClients(member, namesInEffect(cluster)));
  const failure = isKept ? null : await whyCannotSign(wanted, { hosts, cluster: cluster.name, nowUnixMs });
  if (failure !== null) throw failure;
  const earlier = await earlierReleases(parts, cluster);
  if (earlier.length > 0) throw refusedBy(objections(earlier, []));
  return wanted;
}

function refuseOtherRoot(cluster: string, { order, round, hasKey, hasExpired }: Asked & { hasExpired: boolean }): void {
  if (order.authority && (hasExpired || (hasKey && round === 'newAuthority'))) return;
  throw new FailureError({
    kind: 'refused',
    message: `The clients of ${cluster} would have to trust another root. Nothing was changed.`,
    nextStep: order.authority
      ? 'First finish the replacement that is in progress, or renew certificates that have expired. Then run this again.'
      : 'Introduce the new root together with a new CA, in stages, so that clients have time to switch.',
    remedies: [
      order.authority
        ? { kind: round === 'renew' ? 'rotateCertificates' : 'finishAuthority', cluster }
        : { kind: order.ca ? 'replaceRoot' : 'useOwnCa', cluster, ca: order.ca ?? undefined },
    ],
  });
}

/** Under the same root, or in place of an expired one, it signs at once. Otherwise it comes with the new authority. */
export async function bringIssuer({ parts, cluster }: ClusterWork, issuer: Issuer | null): Promise<void> {
  const { store, keysOf, clock } = parts;
  const stored = store.cluster(cluster.clusterId);
  if (issuer !== null && stored.trust === undefined) store.putCluster({ ...stored, trust: EMPTY_TRUST });
  await keysOf(cluster.clusterId).issuers.replace(issuer, (present) => endOfChain(present) <= clock());
}

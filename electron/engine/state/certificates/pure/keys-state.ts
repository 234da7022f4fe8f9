/** What is unfinished about a cluster's certificates, with advice on finishing it. Pure. */
import type { NodeSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { type ClusterKeysView } from '../../../../contract/model/certificates.ts';
import { type Advice, advice } from '../../failures/pure/advice.ts';
import { type PairedCluster, sourceOf } from '../../store/pure/pairs.ts';

/** The authority that the cluster has after a replacement is abandoned. */
export type AuthorityAfterAbandon = 'sameAuthority' | 'oldAuthority' | 'newAuthority';

export interface ClusterTlsKeysState extends ClusterKeysView {
  /** Ids of the nodes that the last replacement had to leave out. */
  readonly leftOut: readonly string[];
  /** When the newest authority that this console knows became valid. */
  readonly newestSinceUnixMs?: number;
  /** Omitted if this console has no rotation that it could abandon. */
  readonly ifAbandoned?: AuthorityAfterAbandon;
  /** The unfinished rotation has passed its pause. */
  readonly isFinishing?: true;
  /** Paths of certificates on this computer that cannot be read. */
  readonly damaged?: readonly string[];
}

interface Observed {
  readonly cluster: { readonly name: string } & Partial<PairedCluster>;
  readonly keys?: ClusterTlsKeysState | null;
  readonly members: readonly { readonly nodeId: string; readonly name: string; readonly fresh: boolean }[];
}

const sentences = {
  interrupted: "The replacement of the cluster's certificates is not finished. Continue it.",
  paused:
    "The replacement of the cluster's CA is not finished: both CAs are trusted. Distribute the new files to all clients, then finish the replacement.",
  keepsFormer:
    'The nodes still trust a CA whose key is not on this computer. Distribute the new files to all clients, then finish the replacement.',
} as const;

/** Finishing the rotation on this console would drop the newer CA, and lock out every client that has switched to it. */
export function supersededCaAdvice(cluster: string): Advice {
  return advice(
    "Another console started to replace the cluster's CA, and the new key is not on this computer. Finish the replacement there. If that console is lost, install a new CA: clients keep working.",
    { kind: 'replaceLostAuthority', cluster },
  );
}

/**
 * A member that trusts only CAs that are newer than all of this console's. Another console has then replaced the CA,
 * and the nodes reject this console's files. During its own rotation, a console stores the newest CA separately.
 */
export function memberWithNewerCa<Member extends { readonly sample: Pick<NodeSample, 'certificates'> | null }>(
  members: readonly Member[],
  keys: ClusterTlsKeysState | null | undefined,
): Member | undefined {
  const known = keys?.ifAbandoned === undefined ? keys?.newestSinceUnixMs : undefined;
  return members.find(({ sample }) => known !== undefined && (sample?.certificates.trustsSinceUnixMs ?? 0) > known);
}

export function describeNewerCa(cluster: string, host: string | undefined): Advice {
  return advice(
    `Another console has replaced the CA of ${cluster}. The nodes refuse the key and the clients' files on this computer. Adopt the cluster again.`,
    { kind: 'adoptCluster', host },
  );
}

export function unfinishedRotationAdvice({ cluster: { name: cluster, ...paired }, keys, members }: Observed): Advice[] {
  if (!keys) return [];
  // A standby's CAs follow its source's, so the rotation is finished there.
  const isOfSource = keys.replacement !== 'interrupted' && sourceOf({ clusterId: '', ...paired }) !== undefined;
  const replacement = isOfSource ? null : keys.replacement;
  if (replacement === 'superseded') return [supersededCaAdvice(cluster)];
  const missing = members.filter(({ nodeId }) => keys.leftOut.includes(nodeId));
  const silent = missing.filter(({ fresh }) => !fresh);
  const orElse = silent.length === 0 ? '' : ' If a host is permanently lost, remove or replace its node.';
  const unfinished: Advice[] = [];
  if (missing.length > 0 && replacement !== 'interrupted')
    unfinished.push(
      advice(
        `The last certificate replacement skipped ${formatList(missing.map(({ name }) => name))}. Replace the certificates again once every host responds.${orElse}`,
        { kind: 'rotateCertificates', cluster },
        ...silent.map(({ name: node }) => ({ kind: 'removeNode', cluster, node }) as const),
      ),
    );
  if (replacement === null) return unfinished;
  // Clients must keep their files until a majority accepts the new files.
  if (replacement === 'keepsFormer' && !isMajority(members.length - missing.length, members.length)) return unfinished;
  const kind = replacement === 'interrupted' && !keys.isFinishing ? 'rotateCertificates' : 'finishAuthority';
  const giveUp = keys.ifAbandoned === 'oldAuthority' ? [{ kind: 'abandonChange', cluster } as const] : [];
  return [...unfinished, advice(sentences[replacement], { kind, cluster }, ...giveUp)];
}

export function describeDamagedKeys({ cluster, keys }: Observed): Advice[] {
  if (!keys?.damaged) return [];
  const text = `Damaged files on this computer: ${formatList(keys.damaged)}. Replace the certificates to create new files.`;
  return [advice(text, { kind: 'rotateCertificates', cluster: cluster.name })];
}

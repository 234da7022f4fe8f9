/** Stores the keys of an adopted cluster in this console's state folder. */
import { X509Certificate } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { DutiesFile } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import type { ClusterTlsKeys } from '../../../state/certificates/cluster-keys.ts';
import { loadKeyPair } from '../../../state/certificates/key-files.ts';
import { writeDurably } from '../../../state/computer/private-files.ts';
import { type ClusterRecord, digestOfDuties } from '../record/cluster-record.ts';
import type { ScannedNode } from './found-on-host.ts';

/**
 * Saves the nodes' certificates and keys, so that the next plan has nothing to replace. `keepsNewer`: does not
 * overwrite newer certificates that this console has issued.
 */
export async function saveNodeKeys(
  dir: string,
  nodes: readonly ScannedNode[],
  { keepsNewer = false } = {},
): Promise<void> {
  for (const { nodeId, tls } of nodes)
    for (const leaf of ['peer', 'client']) {
      const [certificate, key] = [tls.get(`${leaf}.pem`), tls.get(`${leaf}.key`)];
      if (certificate === undefined || key === undefined) continue;
      const own = await loadKeyPair([dir], `${nodeId}-${leaf}`);
      if (own?.certificate === certificate || (keepsNewer && own && issuedAt(own.certificate) > issuedAt(certificate)))
        continue;
      await writeDurably(join(dir, `${nodeId}-${leaf}.key`), key);
      await writeDurably(join(dir, `${nodeId}-${leaf}.pem`), certificate);
    }
}

/** 0 for a damaged certificate. */
function issuedAt(certificate: string): number {
  return tryOrNull(() => new X509Certificate(certificate).validFromDate.getTime()) ?? 0;
}

/**
 * Stores the CAs that the nodes trust. Deletes the key of any other CA, along with the operator's certificate. Keeps a
 * rotation that this console began if it is still in progress on the hosts. `issuer`: the chain of the cluster's
 * intermediate CA.
 */
export async function saveAuthorities(
  keys: ClusterTlsKeys,
  trusted: readonly string[],
  issuer?: readonly string[],
): Promise<void> {
  const before = await keys.authorityHere();
  const isKnown = trusted.every((one) => before.certificates.includes(one));
  const isOwn = before.pair !== null && trusted.includes(before.pair.certificate);
  if (isKnown && isOwn && (await keys.rotation.current()) !== null) return;
  if (isOwn) await writeDurably(join(keys.dir, 'ca.key'), before.pair.key);
  else for (const name of ['ca.key', 'operator.pem', 'operator.key']) await rm(join(keys.dir, name), { force: true });
  await writeDurably(join(keys.dir, 'ca.pem'), trusted.join(''));
  await keys.issuers.adopt(issuer);
  await keys.rotation.abandon();
  await keys.issuers.share();
}

/** The duties of the last change that reached any of these nodes. null: none has duties. */
export function newestDuties(nodes: readonly ScannedNode[]): DutiesFile | null {
  return (
    nodes.flatMap(({ duties }) => duties ?? []).toSorted((a, b) => b.duties.revision - a.duties.revision)[0] ?? null
  );
}

/** The duties whose digest is in the record, or else the duties that a majority of the members have. */
export function trustedDuties({ members, progress }: ClusterRecord, nodes: readonly ScannedNode[]): DutiesFile | null {
  const byDigest = Map.groupBy(
    nodes.flatMap(({ duties }) => duties ?? []),
    digestOfDuties,
  );
  const memberCount = members.filter(({ isLeaving }) => !isLeaving).length;
  const agreed = [...byDigest.values()].find(({ length }) => isMajority(length, memberCount));
  return (byDigest.get(progress.duties ?? '') ?? agreed)?.[0] ?? null;
}

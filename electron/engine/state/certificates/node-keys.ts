/** Which certificates a node has in each phase of a replacement, and who signs them. */
import { hash } from 'node:crypto';
import type { NodeTrustStore } from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import type { StoredCluster, StoredMember } from '../store/records.ts';
import { splitPemCertificates, issueCertificate, type KeyPair } from './certificates.ts';
import type { ClusterIssuers } from './cluster-issuers.ts';
import { hasIntermediateChain, issueUnderIntermediate, whyCannotSign } from './issuer.ts';
import { loadCaCertificates, loadCertificate, loadPrivateKey, saveKeyPair } from './key-files.ts';
import type { CaRotation } from './key-rotation.ts';
import { hasExactHostNames, hasRequestedHostNames, leafRequestsOf, clientFacingHostNames } from './names.ts';
import { isDueForRenewal, isMatchingKeyPair, isSignedBy, isValidAt } from './validity.ts';

export interface NodeTlsKeys {
  /** Authorities that the node trusts: one certificate, or several while the authority is being replaced. */
  readonly authority: string;
  readonly peer: KeyPair;
  readonly client: KeyPair;
  /** The text of `TRUST_STORE_FILE`. Missing: the cluster has no use for it. */
  readonly trust?: string;
}

/** What a node reports once it uses these files. */
export function nodeKeysDigestOf({ authority, peer, client, trust = '' }: NodeTlsKeys): string {
  return hash('sha256', `${authority}${peer.certificate}${client.certificate}${trust}`);
}

/** Which of a node's certificates are issued again: those that are not valid now, or also those that end soon. */
export type CertificateRenewalPolicy = 'none' | 'invalid' | 'due';

/** Which folders are used in the current phase. */
export interface ActiveKeyFolders {
  /** Searched for the nodes' certificates, in this order. New ones are written to the first. */
  readonly leaves: readonly string[];
  /** Searched for the key that signs. */
  readonly authorities: readonly string[];
  /** The nodes trust the CAs in all of these folders. */
  readonly trusted: readonly string[];
}

export function activeKeyFolders(
  rotation: CaRotation | null,
  { dir, next }: { dir: string; next: string },
): ActiveKeyFolders {
  const trusted = rotation?.authority ? [dir, next] : [dir];
  switch (rotation?.phase) {
    case undefined:
    case 'trustBoth':
    case 'handOut':
      return { leaves: [dir], authorities: [dir], trusted };
    case 'renew':
      return { leaves: [next], authorities: rotation.authority ? [next] : [dir], trusted };
    case 'forgetOld':
      return { leaves: [next], authorities: [next], trusted: [next] };
    case 'settle':
      return { leaves: [next, dir], authorities: [next, dir], trusted: [next] };
  }
}

export interface NodeTlsKeysDeps {
  readonly dir: string;
  readonly standing: ActiveKeyFolders;
  readonly issuers: ClusterIssuers;
  readonly tlsSans: readonly string[];
  /** null: the cluster is not stored yet. */
  readonly cluster: Pick<StoredCluster, 'name' | 'trust'> | null;
}

export interface CertificateIssueOptions {
  readonly authority: KeyPair;
  readonly renews: CertificateRenewalPolicy;
  readonly nowUnixMs: number;
}

/** null: one of the node's certificates is missing or does not fit. */
export async function loadNodeTlsKeys(deps: NodeTlsKeysDeps, member: StoredMember): Promise<NodeTlsKeys | null> {
  const { found, common } = await inspect(deps, member);
  const [peer, client] = await Promise.all([found('peer'), found('client')]);
  return peer && client && { ...common, peer, client };
}

/** Issues what is missing, does not fit or is to be renewed. Throws FailureError `caCannotSign`. */
export async function ensureNodeTlsKeys(
  deps: NodeTlsKeysDeps,
  member: StoredMember,
  issuing: CertificateIssueOptions,
): Promise<NodeTlsKeys> {
  const { dir, standing, issuers, tlsSans, cluster } = deps;
  const { authority, renews, nowUnixMs } = issuing;
  const { found, common, wanted } = await inspect(deps, member);
  const stays = ({ certificate }: KeyPair) =>
    renews === 'due'
      ? !isDueForRenewal(certificate, nowUnixMs)
      : renews === 'none' || isValidAt(certificate, nowUnixMs);
  const leaf = async (use: Use, issueNew: () => Promise<KeyPair>) => {
    const present = await found(use);
    if (present !== null && stays(present)) return present;
    return saveKeyPair(standing.leaves[0] ?? dir, `${member.nodeId}-${use}`, await issueNew());
  };
  const forClients = async () => {
    const issuer = await issuers.of(standing.authorities[0]);
    if (issuer === null) return issueCertificate(authority, wanted.client, nowUnixMs);
    const hosts = clientFacingHostNames(member, tlsSans);
    const failure = await whyCannotSign(issuer, { hosts, cluster: cluster?.name, nowUnixMs });
    if (failure === null) return issueUnderIntermediate(issuer, { ...wanted.client, hosts }, nowUnixMs);
    // Keep the existing certificate: it does not depend on the cluster's CA, so this failure need not block a CA rotation.
    const before = await found('client', [dir]);
    if (before === null) throw failure;
    return before;
  };
  const client = await leaf('client', forClients);
  return { ...common, client, peer: await leaf('peer', () => issueCertificate(authority, wanted.peer, nowUnixMs)) };
}

type Use = 'peer' | 'client';

async function inspect({ standing, issuers, tlsSans, cluster }: NodeTlsKeysDeps, member: StoredMember) {
  const trusted = await loadCaCertificates(standing.trusted);
  const { roots, isOwnToo } = await issuers.rootsOf(standing.trusted);
  const signers = { peer: trusted, client: isOwnToo ? [...trusted, ...roots] : roots };
  const wanted = leafRequestsOf(member, tlsSans);
  const hasNames = (use: Use) => (certificate: string) =>
    hasIntermediateChain(certificate)
      ? hasExactHostNames(certificate, clientFacingHostNames(member, tlsSans))
      : hasRequestedHostNames(certificate, wanted[use]);
  const found = (use: Use, folders = standing.leaves) =>
    fittingLeaf(folders, `${member.nodeId}-${use}`, { hasNames: hasNames(use), signers: signers[use] });
  const trust = cluster?.trust && { trust: trustText({ ...cluster.trust, roots }) };
  return { found, wanted, common: { authority: trusted.join(''), ...trust } };
}

function trustText({ roots, clientCas, revoked }: NodeTrustStore): string {
  const trust = { roots, clientCas, revoked: revoked.map(({ serial, issuer }) => ({ serial, issuer })) };
  return `${JSON.stringify(trust, null, 2)}\n`;
}

/** null: the certificate is missing, damaged or for other names, or its chain ends at none of the signers. */
async function fittingLeaf(
  folders: readonly string[],
  name: string,
  { hasNames, signers }: { hasNames: (certificate: string) => boolean; signers: readonly string[] },
): Promise<KeyPair | null> {
  const pair = {
    certificate: (await loadCertificate(folders, name)) ?? '',
    key: (await loadPrivateKey(folders, name)) ?? '',
  };
  if (!isMatchingKeyPair(pair) || !hasNames(pair.certificate)) return null;
  const top = splitPemCertificates(pair.certificate).at(-1) ?? '';
  return signers.some((signer) => isSignedBy(top, signer)) ? pair : null;
}

/**
 * The certificate that shows whether a node works, and under which of the cluster's CAs. This is the client API
 * certificate, or the peer certificate if the former is valid and comes from an intermediate.
 */
export async function representativeNodeCertificate(
  dir: string,
  nodeId: string,
  nowUnixMs: number,
): Promise<string | null> {
  const client = await loadCertificate([dir], `${nodeId}-client`);
  const isSilent = client !== null && hasIntermediateChain(client) && isValidAt(client, nowUnixMs);
  return isSilent ? loadCertificate([dir], `${nodeId}-peer`) : client;
}

/** What a change of a cluster's further authorities or revoked certificates means. It changes nothing. */
import { X509Certificate } from 'node:crypto';
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import {
  isCertificateRevoked,
  normalizeCertificateSerial,
  MAX_REVOKED_CERTIFICATES,
} from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { MAX_CLIENT_CAS, type CertificateRevocation, type TrustChange } from '../../../contract/changes/cas.ts';
import type { StoredCluster } from '../store/records.ts';
import { badCaError, isIssuedBy, readCertificates, certificateSubjectOf } from './ca-files.ts';
import { commonNameOf, type IssuedClientCertificate, OPERATOR_KEY_PAIR_NAME } from './client-files.ts';
import { isoDayOf } from './issuer.ts';
import { certificateExpiry, certificateFingerprint } from './validity.ts';

export type ClientTrust = NonNullable<StoredCluster['trust']>;
export const EMPTY_CLIENT_TRUST: ClientTrust = { clientCas: [], revoked: [] };

/** A serial number with this many hex digits is random, so it identifies a certificate even without its issuer. */
const RANDOM_SERIAL_DIGITS = 15;

export interface ClientTrustPlan {
  readonly title: string;
  readonly runs: readonly string[];
  readonly warnings: readonly string[];
  readonly after: ClientTrust;
}

export interface ClientTrustFacts {
  readonly cluster: string;
  readonly before: ClientTrust;
  /** The cluster's own authorities, as PEM. */
  readonly authorities: readonly string[];
  readonly issued: readonly IssuedClientCertificate[];
  readonly nowUnixMs: number;
}

/** A change that was made before is planned again, for the hosts that missed it. Throws FailureError `badCa`. */
export async function planClientTrustChange(change: TrustChange, facts: ClientTrustFacts): Promise<ClientTrustPlan> {
  switch (change.kind) {
    case 'clientCaAdd':
      return addClientCas(await clientCasIn(change.files, facts.nowUnixMs), facts);
    case 'clientCaRemove':
      return removeClientCa(change.fingerprint, facts);
    case 'revokeFile':
      return revokeCertificate(clientAmong(await readCertificates([change.file])), facts);
    case 'revokeSerial':
      return revokeSerial(change.serial, facts);
  }
}

/** The CAs in each file that have signed no other certificate in that file. Throws FailureError `badCa`. */
export async function clientCasIn(files: readonly string[], nowUnixMs: number): Promise<string[]> {
  const lowest = new Set<string>();
  for (const file of files) {
    const all = await readCertificates([file]);
    const authorities = all.filter((one) => new X509Certificate(one).ca);
    if (authorities.length === 0)
      throw badCaError(
        `${certificateSubjectOf(all[0] ?? '')} is not a CA.`,
        'Specify the certificate of the CA that signed it.',
      );
    const isAbove = (one: string) =>
      authorities.some((other) => certificateSubjectOf(other) !== certificateSubjectOf(one) && isIssuedBy(other, one));
    for (const one of authorities) if (!isAbove(one)) lowest.add(one);
  }
  const expired = [...lowest].find((one) => certificateExpiry(one) <= nowUnixMs);
  if (expired !== undefined)
    throw badCaError(
      `${certificateSubjectOf(expired)} expired on ${isoDayOf(certificateExpiry(expired))}.`,
      'Specify its current certificate.',
    );
  return withinLimit([...lowest]);
}

function withinLimit(clientCas: string[]): string[] {
  if (clientCas.length <= MAX_CLIENT_CAS) return clientCas;
  throw badCaError(
    `The cluster would have ${clientCas.length} client CAs, but the limit is ${MAX_CLIENT_CAS}.`,
    'Specify only the CAs that sign your client certificates.',
  );
}

/** For a plan or a preview. */
export function describeClientCas(clientCas: readonly string[]): string {
  return `Every client with a certificate from ${formatList(clientCas.map(certificateSubjectOf), 'or')} can connect. While authentication is off, such a client has full access. Otherwise it acts as the user in its common name, which may be root.`;
}

function addClientCas(added: readonly string[], { cluster, before }: ClientTrustFacts): ClientTrustPlan {
  return {
    title: `Trust an additional CA for the clients of ${cluster}`,
    runs: added.map(
      (one) => `Accept client certificates from ${certificateSubjectOf(one)} (${certificateFingerprint(one)}).`,
    ),
    warnings: [describeClientCas(added)],
    after: { ...before, clientCas: withinLimit([...new Set([...before.clientCas, ...added])]) },
  };
}

function removeClientCa(given: string, { cluster, before }: ClientTrustFacts): ClientTrustPlan {
  const start = `SHA256:${given.replace(/^SHA256:|:/gi, '').toLowerCase()}`;
  const [one, ...others] = before.clientCas.filter((each) => certificateFingerprint(each).startsWith(start));
  if (one === undefined || others.length > 0)
    throw badCaError(
      `${one === undefined ? 'No' : 'More than one'} CA for the clients of ${cluster} has the fingerprint ${given}.`,
      before.clientCas.length === 0
        ? "The cluster has no client CAs. If a removal was interrupted, apply the cluster's plan."
        : `The cluster has ${formatList(before.clientCas.map((each) => `${certificateSubjectOf(each)} (${certificateFingerprint(each)})`))}.`,
    );
  return {
    title: `Stop trusting a CA for the clients of ${cluster}`,
    runs: [`Refuse clients with certificates from ${certificateSubjectOf(one)}, and close their connections.`],
    warnings: [],
    after: { ...before, clientCas: before.clientCas.filter((each) => each !== one) },
  };
}

function clientAmong(certificates: readonly string[]): string {
  const [one, ...others] = certificates.filter((each) => !new X509Certificate(each).ca);
  if (one !== undefined && others.length === 0) return one;
  throw badCaError(
    one === undefined ? 'The file contains a CA certificate.' : 'The file contains several client certificates.',
    'Specify the certificate of one client.',
  );
}

function revokeCertificate(certificate: string, facts: ClientTrustFacts): ClientTrustPlan {
  const { serialNumber, issuer, subjectAltName } = new X509Certificate(certificate);
  const name = commonNameOf(certificate);
  const isOwn = facts.authorities.some((one) => isIssuedBy(certificate, one));
  // The cluster's own CA issues subject alternative names only to nodes.
  if (isOwn && (subjectAltName !== undefined || name === CONSOLE_USER))
    throw badCaError(
      `This is the certificate of a node, ${name}.`,
      'Replace or remove that node. The cluster refuses the certificates of removed nodes.',
    );
  const isKnown = isOwn || facts.before.clientCas.some((one) => isIssuedBy(certificate, one));
  const serial = normalizeCertificateSerial(serialNumber);
  const doubt = `This certificate was not signed directly by a CA that ${facts.cluster} trusts. Check that it is the right file.`;
  const revoked = { serial, issuer: serial.length < RANDOM_SERIAL_DIGITS ? issuer : null, name };
  return revoke(revoked, { ...facts, doubts: isKnown ? [] : [doubt] });
}

function revokeSerial(typed: string, facts: ClientTrustFacts): ClientTrustPlan {
  const serial = normalizeCertificateSerial(typed.replace(/^serial=/, ''));
  if (!/^[0-9A-F]{1,64}$/.test(serial))
    throw badCaError(
      `"${typed}" is not a serial number.`,
      'Specify its hex digits, as `openssl x509 -noout -serial` prints them.',
    );
  const issued = facts.issued.find((one) => one.serial === serial);
  if (issued !== undefined) return revokeCertificate(issued.certificate, facts);
  const { cluster, authorities, before } = facts;
  const hasIt = (one: string) => normalizeCertificateSerial(new X509Certificate(one).serialNumber) === serial;
  if (authorities.some(hasIt))
    throw badCaError(`This is the serial number of the CA of ${cluster} itself.`, 'To block its key, replace the CA.');
  const clientCas = before.clientCas.filter(hasIt).map(certificateSubjectOf);
  const doubts = [
    clientCas.length > 0
      ? `This is the serial number of the CA ${formatList(clientCas)}. All its clients will be refused.`
      : 'This console has not issued a certificate with this serial number, so a typo would go unnoticed. If the number belongs to a CA below a client CA, all clients of that CA will be refused. For a CA above a client CA, remove that client CA instead.',
    'The serial number is refused regardless of which CA issued it.',
  ];
  return revoke({ serial, issuer: null, name: null }, { ...facts, doubts });
}

function revoke(
  one: Omit<CertificateRevocation, 'atUnixMs'>,
  { cluster, before, issued, nowUnixMs, doubts }: ClientTrustFacts & { doubts: readonly string[] },
): ClientTrustPlan {
  const isRepeated = isCertificateRevoked(before.revoked, { ...one, serialNumber: one.serial });
  if (!isRepeated && before.revoked.length >= MAX_REVOKED_CERTIFICATES)
    throw badCaError(
      `${cluster} has ${MAX_REVOKED_CERTIFICATES} revoked certificates, which is the limit.`,
      'Replace the CA that signed this certificate, or stop trusting that CA.',
    );
  const own = issued.find(({ serial }) => serial === one.serial);
  const siblings = issued.filter(({ name, serial }) => name === one.name && serial !== one.serial);
  const files = own?.name === OPERATOR_KEY_PAIR_NAME ? 'Replace its files with a new certificate' : 'Delete its files';
  return {
    title: `Revoke ${one.name === null ? 'a certificate' : `a certificate of ${one.name}`} in ${cluster}`,
    runs: [
      `Refuse the certificate ${one.serial} on every node, and close its connections.`,
      ...(own?.isLatest ? [`${files} on this computer.`] : []),
    ],
    warnings: [
      isRepeated
        ? 'The certificate is already revoked. Hosts that missed the revocation will receive it now.'
        : 'This cannot be undone.',
      ...doubts,
      ...(own?.name === OPERATOR_KEY_PAIR_NAME ? ['Any client without its own user may have a copy of it.'] : []),
      ...(siblings.length > 0
        ? [`${one.name} has other certificates: ${formatList(siblings.map(({ serial }) => serial))}.`]
        : []),
    ],
    after: isRepeated ? before : { ...before, revoked: [...before.revoked, { ...one, atUnixMs: nowUnixMs }] },
  };
}

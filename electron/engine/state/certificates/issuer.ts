/**
 * A company's intermediate. It signs the certificates that nodes show to clients, and nothing else: others may have its
 * key too, so peers, consoles and the cluster's record stay under the cluster's own authority.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { duplexPair } from 'node:stream';
import tls from 'node:tls';
import * as z from 'zod';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { IntermediateCaView } from '../../../contract/changes/cas.ts';
import { FailureError } from '../failures/failure.ts';
import { badCaError, isIssuedBy, oneLineDistinguishedName, certificateSubjectOf } from './ca-files.ts';
import {
  splitPemCertificates,
  issueCertificate,
  type KeyPair,
  type LeafCertificateRequest,
  signingAlgorithmOf,
} from './certificates.ts';
import { checkChainGoCompatibility } from './go-rules.ts';
import { certificateExpiry, certificateFingerprint, isMatchingKeyPair, isValidAt } from './validity.ts';

export const intermediateIssuerSchema = z.object({
  /** As PEM, from the intermediate up to the root. */
  chain: z.array(z.string()),
  /** PKCS #8 as PEM. null: it is on another console. */
  key: z.string().nullable(),
});
export type IntermediateIssuer = z.infer<typeof intermediateIssuerSchema>;

type Chain = Pick<IntermediateIssuer, 'chain'>;

export const firstCertificateOf = ({ chain }: Chain): string => chain[0] ?? '';
export const rootCertificateOf = ({ chain }: Chain): string => chain.at(-1) ?? '';
export const chainExpiry = ({ chain }: Chain): number => Math.min(...chain.map(certificateExpiry));
export const isoDayOf = (unixMs: number): string => new Date(unixMs).toISOString().slice(0, 10);

/** True for a node's certificate that comes with the chain of an intermediate. */
export function hasIntermediateChain(certificate: string): boolean {
  return splitPemCertificates(certificate).length > 1;
}

/** True if clients that trust the root of `one` accept what `other` signs. null is the cluster's own CA. */
export function hasSameRootCa(one: Chain | null, other: Chain | null): boolean {
  return one === null || other === null ? one === other : isIssuedBy(rootCertificateOf(one), rootCertificateOf(other));
}

export function issuerViewOf(issuer: Chain): IntermediateCaView {
  const certificate = firstCertificateOf(issuer);
  return {
    subject: certificateSubjectOf(certificate),
    fingerprint: certificateFingerprint(certificate),
    untilUnixMs: chainExpiry(issuer),
    root: certificateSubjectOf(rootCertificateOf(issuer)),
  };
}

/** Finds the key's certificate and its chain, and tests them. Throws FailureError `badCa`. */
export async function findIssuer(
  certificates: readonly string[],
  { key, nowUnixMs }: { key: string; nowUnixMs: number },
): Promise<IntermediateIssuer> {
  // A renewed or cross-signed authority has several certificates.
  const rank = (one: string) => 2 * Number(isValidAt(one, nowUnixMs)) + Number(isIssuedBy(one, one));
  const best = certificates.toSorted((a, b) => rank(b) - rank(a) || certificateExpiry(b) - certificateExpiry(a));
  const own = best.find((certificate) => isMatchingKeyPair({ certificate, key }));
  if (own === undefined)
    throw badCaError(
      'None of the certificates matches the key.',
      'Specify the certificate that was signed for this key.',
    );
  if (!new X509Certificate(own).ca)
    throw badCaError(
      `${certificateSubjectOf(own)} is not allowed to sign certificates.`,
      'Have it signed as a subordinate CA, with CA:TRUE and the key usage keyCertSign.',
    );
  if (signingAlgorithmOf(createPrivateKey(key)) === null)
    throw badCaError('Synod cannot sign with this kind of key.', 'Use RSA, Ed25519, or EC with P-256, P-384 or P-521.');
  const chain = [own];
  for (let last = own; !isIssuedBy(last, last); chain.push(last)) {
    const below = last;
    const above = best.find((one) => !chain.includes(one) && isIssuedBy(below, one));
    if (above === undefined)
      throw badCaError(
        `The certificate of ${oneLineDistinguishedName(new X509Certificate(last).issuer)}, which signed ${certificateSubjectOf(last)}, is missing.`,
        'Specify all certificates up to the root.',
      );
    last = above;
  }
  const invalid = chain.find((one) => !isValidAt(one, nowUnixMs));
  if (invalid !== undefined) {
    const { validFromDate, validToDate } = new X509Certificate(invalid);
    throw badCaError(
      `${certificateSubjectOf(invalid)} is valid only from ${validFromDate.toISOString()} to ${validToDate.toISOString()}.`,
      "Check this computer's clock, or have the certificate signed again.",
    );
  }
  // Check this before the trial handshake, because Node's TLS crashes on curves such as brainpool, which Go also rejects.
  checkChainGoCompatibility(chain);
  const refusal = await whyClientsRefuse({ chain, key }, []);
  if (refusal === null) return { chain, key };
  throw badCaError(
    `Clients would refuse the certificates that ${certificateSubjectOf(own)} signs: ${refusal}.`,
    'Have it signed again, as a CA that may issue certificates for TLS servers.',
  );
}

/** Issues a certificate and appends its chain. The certificate expires no later than any certificate in the chain. */
export async function issueUnderIntermediate(
  issuer: IntermediateIssuer,
  leaf: LeafCertificateRequest,
  nowUnixMs: number,
): Promise<KeyPair> {
  const authority = { certificate: firstCertificateOf(issuer), key: issuer.key ?? '' };
  const pair = await issueCertificate(authority, { ...leaf, untilUnixMs: chainExpiry(issuer) }, nowUnixMs);
  return { ...pair, certificate: [pair.certificate, ...issuer.chain].join('') };
}

/** Why the intermediate cannot sign for these host names and addresses now. null: it can. */
export async function whyCannotSign(
  issuer: IntermediateIssuer,
  { hosts, cluster, nowUnixMs }: { hosts: readonly string[]; cluster?: string | undefined; nowUnixMs: number },
): Promise<FailureError | null> {
  const named = `The intermediate ${certificateSubjectOf(firstCertificateOf(issuer))}`;
  const failure = (message: string, nextStep: string) =>
    new FailureError({ kind: 'caCannotSign', message, nextStep, remedies: [{ kind: 'importCa' }, ...useIt(cluster)] });
  if (chainExpiry(issuer) <= nowUnixMs)
    return failure(
      `${named} expired on ${isoDayOf(chainExpiry(issuer))}.`,
      'Import a new intermediate and install it.',
    );
  if (issuer.key === null)
    return failure(
      `${named} signs the certificates that the nodes present to clients, but its key is not on this console.`,
      'Import the intermediate with its key. If the key is lost, import a new intermediate and install it. Clients are not affected if it has the same root.',
    );
  const refusal = hosts.length === 0 ? null : await whyClientsRefuse(issuer, hosts);
  if (refusal === null) return null;
  const refused: string[] = [];
  for (const host of hosts) if ((await whyClientsRefuse(issuer, [host])) !== null) refused.push(host);
  return failure(
    `${named} is not allowed to sign for ${formatList(refused)}: ${refusal}.`,
    process.versions['electron'] !== undefined && refused.some((host) => isIP(host))
      ? 'The desktop application cannot verify constraints on IP addresses. Use host names, or close the application and use the command line.'
      : 'Use names and addresses within its name constraints, or import an intermediate that permits these names and addresses.',
  );
}

function useIt(cluster: string | undefined) {
  return cluster === undefined ? [] : [{ kind: 'useCa', cluster } as const];
}

/**
 * Tests a trial certificate in an in-memory TLS handshake, as a client that has only the root. That checks name
 * constraints, path lengths, purposes and weak keys. TLS always uses the real clock. null: the certificate is accepted.
 */
async function whyClientsRefuse(issuer: IntermediateIssuer, hosts: readonly string[]): Promise<string | null> {
  // The common name must not look like a host name, or the name constraints would apply to it.
  const leaf = { commonName: 'a trial', hosts, uris: [], usages: ['server'] } as const;
  const { certificate: cert, key } = await issueUnderIntermediate(issuer, leaf, Date.now());
  const [near, far] = duplexPair();
  return new Promise<string | null>((resolve, reject) => {
    const server = new tls.TLSSocket(far, { isServer: true, secureContext: tls.createSecureContext({ cert, key }) });
    server.on('error', reject);
    const options = { socket: near, ca: rootCertificateOf(issuer), checkServerIdentity: () => undefined };
    tls.connect(options, () => resolve(null)).on('error', reject);
  })
    .catch((error: unknown) => (error as Error).message)
    .finally(() => [near, far].forEach((end) => end.destroy()));
}

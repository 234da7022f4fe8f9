/**
 * Creates the certificates of a cluster. Each cluster has its own certificate authority, whose key never leaves the
 * state folder. The authority signs a peer certificate and a client-API certificate for each node, and one
 * certificate for etcd clients. Nodes accept any peer whose certificate their authority has signed, so nodes of
 * different clusters never connect. A company's intermediate (`issuer.ts`) may sign the client-API certificates instead.
 *
 * The authority is valid for ten years, other certificates for five; `key-rotation.ts` replaces them. Certificates
 * are valid from one day before their creation, for hosts whose clocks are behind.
 */
import {
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  randomBytes,
  webcrypto,
  X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';
import type { X509Certificate as Issued, JsonGeneralNames } from '@peculiar/x509';
import { DAY_MS } from '../../../contract/basics/period.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const CLOCK_SKEW_MS = DAY_MS;
const AUTHORITY_DAYS = 3652;
const LEAF_DAYS = 1826;

/** A certificate and its private key (PKCS #8), both as PEM. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** Loads the X.509 library lazily. It accounts for a tenth of a command's startup time, and few commands issue certificates. */
export async function loadX509() {
  return (await import('./x509.ts')).x509;
}

/** The common name of each CA that is created for this cluster. */
export const authorityNameOf = (clusterId: string) => `synod ${clusterId}`;

export async function createCertificateAuthority(clusterId: string, nowUnixMs: number): Promise<KeyPair> {
  const x509 = await loadX509();
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: [{ CN: [authorityNameOf(clusterId)] }],
    ...validity(nowUnixMs, AUTHORITY_DAYS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificate: pem(certificate), key: await exportKey(keys.privateKey) };
}

export interface LeafCertificateRequest {
  readonly commonName: string;
  /** Addresses and DNS names in the certificate. */
  readonly hosts: readonly string[];
  readonly uris: readonly string[];
  readonly usages: readonly ('server' | 'client')[];
  /** For an intermediate: when its chain expires. */
  readonly untilUnixMs?: number;
}

/**
 * For connections between nodes, as server and client. CN is the node's id, and `synod:<nodeId>` is one of the
 * alternative names.
 */
export function peerLeafRequest(nodeId: string, address: string): LeafCertificateRequest {
  return { commonName: nodeId, hosts: [address], uris: [`synod:${nodeId}`], usages: ['server', 'client'] };
}

/** For a node's client API. */
export function clientApiLeafRequest(nodeId: string, ...names: readonly string[]): LeafCertificateRequest {
  const hosts = [...new Set([...names, 'localhost', '127.0.0.1', '::1'])];
  return { commonName: nodeId, hosts, uris: [], usages: ['server'] };
}

/** For a client that acts as this user once authentication is enabled. */
export function userLeafRequest(user: string): LeafCertificateRequest {
  return { commonName: user, hosts: [], uris: [], usages: ['client'] };
}

/** For etcdctl and other clients. It gives no rights once authentication is enabled. */
export function operatorLeafRequest(): LeafCertificateRequest {
  return userLeafRequest('operator');
}

/** Issues a certificate with a new key. Throws if `authority` cannot be read. */
export async function issueCertificate(
  authority: KeyPair,
  leaf: LeafCertificateRequest,
  nowUnixMs: number,
): Promise<KeyPair> {
  const x509 = await loadX509();
  const issuer = new x509.X509Certificate(authority.certificate);
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const names: JsonGeneralNames = [
    ...leaf.hosts.map(nameOf),
    ...leaf.uris.map((value) => ({ type: 'url' as const, value })),
  ];
  const usages = leaf.usages.map((usage) => x509.ExtendedKeyUsage[usage === 'server' ? 'serverAuth' : 'clientAuth']);
  const { algorithm, keys: signer } = await signingKeysOf(createPrivateKey(authority.key));
  const { notBefore, notAfter } = leafValidity(nowUnixMs);
  const keyId = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  // Copy the company's fields from the issuer's subject, because name constraints may require them.
  const company = issuer.subjectName.toJSON().filter((part) => Object.keys(part).every(isOfCompany));
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [...company, { CN: [leaf.commonName] }],
    issuer: issuer.subjectName,
    notBefore,
    notAfter: new Date(Math.min(notAfter.getTime(), leaf.untilUnixMs ?? Infinity)),
    signingAlgorithm: algorithm,
    publicKey: keys.publicKey,
    signingKey: signer.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(usages),
      ...(keyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(keyId)]),
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return { certificate: pem(certificate), key: await exportKey(keys.privateKey) };
}

/** True if the certificate is valid for this address. */
export function isIssuedFor(certificate: string, address: string): boolean {
  const parsed = new X509Certificate(certificate);
  const found = isIP(address)
    ? parsed.checkIP(address.replace(/%.*/, ''))
    : parsed.checkHost(address, { subject: 'never', wildcards: false });
  return found !== undefined;
}

function isOfCompany(field: string): boolean {
  return ['C', 'ST', 'L', 'O', 'OU', 'DC'].includes(field);
}

function nameOf(host: string) {
  return { type: isIP(host) ? ('ip' as const) : ('dns' as const), value: host };
}

/** All certificates in a PEM text, each with a final newline. */
export function splitPemCertificates(text: string): string[] {
  return (text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((one) => `${one}\n`);
}

/** 127 random bits, so that the number is positive and needs no sign byte (RFC 5280, section 4.1.2.2). */
function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString('hex');
}

/** From when to when a certificate that is issued now is valid. */
export function leafValidity(nowUnixMs: number): { notBefore: Date; notAfter: Date } {
  return validity(nowUnixMs, LEAF_DAYS);
}

function validity(nowUnixMs: number, days: number) {
  return { notBefore: new Date(nowUnixMs - CLOCK_SKEW_MS), notAfter: new Date(nowUnixMs + days * DAY_MS) };
}

function pem(certificate: Issued): string {
  return `${certificate.toString('pem').trim()}\n`;
}

async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  const { PemConverter } = await loadX509();
  const der = await webcrypto.subtle.exportKey('pkcs8', key);
  return `${PemConverter.encode(der, 'PRIVATE KEY').trim()}\n`;
}

const curves: Readonly<Record<string, { namedCurve: string; hash: string }>> = {
  prime256v1: ALGORITHM,
  secp384r1: { namedCurve: 'P-384', hash: 'SHA-384' },
  secp521r1: { namedCurve: 'P-521', hash: 'SHA-512' },
};

/** null: clients may not know this kind of key. */
export function signingAlgorithmOf({
  asymmetricKeyType: type,
  asymmetricKeyDetails,
}: KeyObject): { name: string } | null {
  const curve = curves[asymmetricKeyDetails?.namedCurve ?? ''];
  const byType = { rsa: { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' }, ed25519: { name: 'Ed25519' } };
  if (type === 'rsa' || type === 'ed25519') return byType[type];
  return curve === undefined ? null : { name: 'ECDSA', ...curve };
}

/** The key in the form that the library signs with. */
export async function signingKeysOf(key: KeyObject) {
  const algorithm = signingAlgorithmOf(key);
  if (algorithm === null) throw new RangeError(`cannot sign with a key of the type ${key.asymmetricKeyType}`);
  const { subtle } = webcrypto;
  const [secret, open] = [
    key.export({ type: 'pkcs8', format: 'der' }),
    createPublicKey(key).export({ type: 'spki', format: 'der' }),
  ];
  const privateKey = await subtle.importKey('pkcs8', secret, algorithm, false, ['sign']);
  return {
    algorithm,
    keys: { privateKey, publicKey: await subtle.importKey('spki', open, algorithm, true, ['verify']) },
  };
}

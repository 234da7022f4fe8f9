/**
 * What a node trusts at its client port besides its cluster's own authority, and what it no longer trusts. The engine
 * writes it beside the clients' `ca.pem`, and the node reads it again while it runs. None of it counts at the peer port.
 */
import * as z from 'zod';
import { stringOf } from '../common/string-kinds.ts';

export const TRUST_STORE_FILE = 'trust.json';
/** The whole list travels in one frame, and is part of the cluster's record. */
export const MAX_REVOKED_CERTIFICATES = 1000;

/**
 * Identifies a certificate by its serial number, not its fingerprint: anybody can change the fingerprint by altering an
 * ECDSA signature.
 */
export const revokedCertificateSchema = z.object({
  /** As `normalizeCertificateSerial` writes it. */
  serial: stringOf('safe').regex(/^[0-9A-F]{1,64}$/),
  /** Distinguishes the serial numbers of CAs that count from 1. null: matches any CA. */
  issuer: z.string().max(2000).nullable(),
});
export type RevokedCertificate = z.infer<typeof revokedCertificateSchema>;

export const nodeTrustStoreSchema = z.object({
  /** Certificates as PEM, with which clients verify the nodes. The node's probes of its peers use them. */
  roots: z.array(z.string()),
  /** Further authorities as PEM, whose clients are admitted. They need not be roots. */
  clientCas: z.array(z.string()),
  revoked: z.array(revokedCertificateSchema),
});
export type NodeTrustStore = z.infer<typeof nodeTrustStoreSchema>;

export const EMPTY_TRUST_STORE: NodeTrustStore = { roots: [], clientCas: [], revoked: [] };

/** Upper-case hex digits, without separators and leading zeros. */
export function normalizeCertificateSerial(serial: string): string {
  return serial
    .replace(/[\s:-]/g, '')
    .toUpperCase()
    .replace(/^(0X)?0*(?=.)/, '');
}

/**
 * Returns the last common name, as etcd does, because a directory service lists its containers first. `subject` is the
 * text from `X509Certificate`. Node.js's parsed form of a certificate is not used, because it crashes on some curves.
 */
export function lastCommonName(subject = ''): string | undefined {
  return subject
    .split(/\n| \+ /)
    .findLast((part) => part.startsWith('CN='))
    ?.slice('CN='.length)
    .replace(/\\([0-9A-F]{2}|.)/g, (_, escaped: string) =>
      escaped.length === 1 ? escaped : String.fromCharCode(Number.parseInt(escaped, 16)),
    );
}

/** The nodes that a certificate claims to be, by the URIs `synod:<nodeId>`. */
export function nodeIdsOf(subjectAltName: string | undefined): string[] {
  const names = (subjectAltName ?? '').split(', ');
  return names.filter((name) => name.startsWith('URI:synod:')).map((name) => name.slice('URI:synod:'.length));
}

export function isCertificateRevoked(
  revoked: readonly RevokedCertificate[],
  shown: { serialNumber: string; issuer: string | null },
): boolean {
  const serial = normalizeCertificateSerial(shown.serialNumber);
  return revoked.some((one) => one.serial === serial && (one.issuer === null || one.issuer === shown.issuer));
}

/** Questions about certificates in PEM form: who signed them, and when they can be used. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../contract/model/certificates.ts';
import { tryOrNull } from '../basics/attempt.ts';
import { type KeyPair, leafValidity } from './certificates.ts';

/** In milliseconds since 1970. */
export function certificateExpiry(certificate: string): number {
  return new X509Certificate(certificate).validToDate.getTime();
}

export function isValidAt(certificate: string, unixMs: number): boolean {
  return new X509Certificate(certificate).validFromDate.getTime() <= unixMs && unixMs < certificateExpiry(certificate);
}

/** True if the certificate is not valid now, or expires soon. */
export function isDueForRenewal(certificate: string, nowUnixMs: number): boolean {
  return (
    !isValidAt(certificate, nowUnixMs) || certificateExpiry(certificate) - nowUnixMs < RENEW_CERTIFICATES_BEFORE_MS
  );
}

export function isSignedBy(certificate: string, authority: string): boolean {
  return new X509Certificate(certificate).verify(new X509Certificate(authority).publicKey);
}

/** False if the key belongs to another certificate, or if one of them is damaged. */
export function isMatchingKeyPair({ certificate, key }: KeyPair): boolean {
  return tryOrNull(() => new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))) ?? false;
}

export interface CertificateValidityClocks {
  readonly hostUnixMs: number;
  /** On this computer, which dates the certificates. */
  readonly nowUnixMs: number;
  /** The authority that will sign. null: a new one. */
  readonly authority: string | null;
}

/** How a certificate that is issued now would appear by the host's clock. null: valid. */
export function validityOnHostClock({
  hostUnixMs,
  nowUnixMs,
  authority,
}: CertificateValidityClocks): 'notYetValid' | 'expired' | null {
  const { notBefore, notAfter } = leafValidity(nowUnixMs);
  if (hostUnixMs < notBefore.getTime()) return 'notYetValid';
  if (hostUnixMs > notAfter.getTime() - RENEW_CERTIFICATES_BEFORE_MS) return 'expired';
  if (authority === null || isValidAt(authority, hostUnixMs)) return null;
  return hostUnixMs < certificateExpiry(authority) ? 'notYetValid' : 'expired';
}

/** Fingerprint of a certificate: "SHA256:" and hex digits. */
export function certificateFingerprint(certificate: string): string {
  return `SHA256:${new X509Certificate(certificate).fingerprint256.replaceAll(':', '').toLowerCase()}`;
}

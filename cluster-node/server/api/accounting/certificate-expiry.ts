/** Tells the client meter which certificates clients present, and how long the node will accept them. */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type {
  PresentedCertificates,
  CertificateValidity,
} from '../../../monitoring/metrics/clients/presented-certificates.ts';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import { PROBE_SERVER_NAME } from '../../../shared/contract/clients/probes.ts';
import { isCertificateRevoked, normalizeCertificateSerial } from '../../../shared/contract/cluster/trust.ts';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../shared/contract/common/conditions.ts';
import { remoteAddressOf } from '../../net/address.ts';
import { isSignedByAny, presentedChainOf, type TlsPems } from '../../net/current-tls.ts';
import { parseTlsTrust } from '../identity/tls-admission.ts';
import { commonNameOf, MAX_CALLER_NAME_LENGTH } from '../identity/caller.ts';

/** Automatic renewal is expected to happen before only this share of a certificate's lifetime is left. */
const DUE_RATIO = 0.1;

type Trust = ReturnType<typeof parseTlsTrust>;

/** Returns a listener for `secureConnection`. Add it after the listener that closes refused connections. */
export function trackCertificateExpiry(
  texts: TlsPems,
  certificates: PresentedCertificates,
): (socket: TLSSocket) => void {
  let trust = parseTlsTrust(texts);
  texts.onChange?.(() => {
    trust = parseTlsTrust(texts);
    certificates.onTrustChanged();
  });
  return (socket) => {
    if (socket.destroyed) return;
    const [leaf, ...sent] = presentedChainOf(socket);
    const name = commonNameOf(socket);
    // The certificates of consoles and peers have a warning of their own.
    if (leaf === undefined || name === CONSOLE_USER || socket.servername === PROBE_SERVER_NAME) return;
    const address = remoteAddressOf(socket);
    const onClose = certificates.connected({
      name: name.slice(0, MAX_CALLER_NAME_LENGTH) || address,
      address,
      serial: normalizeCertificateSerial(leaf.serialNumber).slice(0, MAX_CALLER_NAME_LENGTH),
      fingerprint: [leaf, ...sent].map(({ fingerprint256 }) => fingerprint256).join(),
      validity: () => validityOf(leaf, sent, trust),
    });
    socket.once('close', onClose);
  };
}

/** The validity of the certificate in the chain that must be renewed first. Null if the chain is not accepted. */
function validityOf(leaf: X509Certificate, sent: readonly X509Certificate[], trust: Trust): CertificateValidity | null {
  const chain = isSignedByAny(leaf, trust.own) ? [leaf] : pathToClientCa(leaf, sent, trust.clientCas);
  if (chain === null || chain.some((one) => isCertificateRevoked(trust.revoked, one))) return null;
  const all = chain.map((one): CertificateValidity => {
    const expiresAtUnixMs = one.validToDate.getTime();
    // Only an operator can replace a client CA, so its expiry always gets the full warning period, whatever its lifetime.
    const lifetimeMs = trust.clientCas.includes(one) ? Infinity : expiresAtUnixMs - one.validFromDate.getTime();
    return {
      expiresAtUnixMs,
      dueAtUnixMs: expiresAtUnixMs - Math.min(RENEW_CERTIFICATES_BEFORE_MS, lifetimeMs * DUE_RATIO),
      isOfCa: one !== leaf,
      isShortLived: lifetimeMs <= RENEW_CERTIFICATES_BEFORE_MS,
    };
  });
  return {
    ...all.reduce((a, b) => (b.dueAtUnixMs < a.dueAtUnixMs ? b : a)),
    chain: chain.map(({ serialNumber, issuer, fingerprint256 }) => ({
      serialNumber,
      issuer,
      fingerprint: fingerprint256.replaceAll(':', '').toLowerCase(),
    })),
  };
}

/** A CA that was renewed with the same key has several certificates. The one that expires last counts. */
function pathToClientCa(
  leaf: X509Certificate,
  sent: readonly X509Certificate[],
  clientCas: readonly X509Certificate[],
): X509Certificate[] | null {
  const path = new Set([leaf]);
  for (const lower of path) {
    const issuerIn = (candidates: readonly X509Certificate[]) =>
      candidates
        .filter((upper) => !path.has(upper) && lower.checkIssued(upper))
        .sort((a, b) => b.validToDate.getTime() - a.validToDate.getTime())[0];
    const anchor = issuerIn(clientCas);
    if (anchor) return [...path, anchor];
    const intermediate = issuerIn(sent);
    if (intermediate) path.add(intermediate);
  }
  return null;
}

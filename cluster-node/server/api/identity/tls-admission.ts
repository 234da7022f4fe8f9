/** Checks the certificates of clients, and checks them again whenever the node's trust settings change. */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import { isCertificateRevoked, EMPTY_TRUST_STORE, nodeIdsOf } from '../../../shared/contract/cluster/trust.ts';
import { remoteAddressOf } from '../../net/address.ts';
import { parseCertificates, isSignedByAny, presentedChainOf, type TlsPems } from '../../net/current-tls.ts';
import { commonNameOf, isAnonymous } from './caller.ts';
import {
  certificateErrorOf,
  isProbe,
  lackedNameOf,
  type OnRefusedHandshake,
  verificationFlawOf,
} from './refused-handshakes.ts';

const NODE_ID = /^n-[a-z0-9]{8}$/;

export interface TlsAdmission {
  /** Closes the connection unless it is admitted. */
  readonly admits: (socket: TLSSocket) => boolean;
  /** Closes the connections that would no longer be admitted. */
  readonly recheck: () => void;
}

interface AdmissionDeps {
  readonly onRefused: OnRefusedHandshake;
  readonly isMember: (nodeId: string) => boolean;
  /** Whether connections without a certificate are admitted now. */
  readonly admitsAnonymous?: () => boolean;
}

export function createTlsAdmission(
  texts: TlsPems,
  { onRefused, isMember, admitsAnonymous }: AdmissionDeps,
): TlsAdmission {
  const open = new Set<TLSSocket>();
  let trust = parseTlsTrust(texts);
  const admitOrClose = (socket: TLSSocket) => {
    const nodeId = nodeIdOf(socket, trust);
    const ofAnonymous = admitsAnonymous?.() ? null : 'noCertificate';
    const refusal = isAnonymous(socket) ? ofAnonymous : (verificationFlawOf(socket) ?? refusalOf(socket, trust));
    if (refusal === null && (nodeId === null || isMember(nodeId))) return true;
    // A removed node that still runs keeps probing this port. It is no client, so it is not reported as locked out.
    if (refusal !== null && !isProbe(socket))
      onRefused(remoteAddressOf(socket), refusal, { name: commonNameOf(socket), error: certificateErrorOf(socket) });
    open.delete(socket);
    socket.destroy();
    return false;
  };
  const recheck = () => {
    for (const socket of open) if (!socket.destroyed) admitOrClose(socket);
  };
  texts.onChange?.(() => {
    trust = parseTlsTrust(texts);
    recheck();
  });
  const admits = (socket: TLSSocket) => {
    open.add(socket);
    const address = remoteAddressOf(socket);
    socket.on('close', () => {
      // Some clients check the node's name only after the handshake, and then hang up.
      const lacked = open.delete(socket) && socket.bytesRead === 0 && lackedNameOf(socket, texts);
      if (lacked) onRefused(address, 'aborted', { name: commonNameOf(socket), ...lacked });
    });
    return admitOrClose(socket);
  };
  return { admits, recheck };
}

/** null: the certificate is a client's. The cluster's own CA issues subject alternative names only to nodes. */
function nodeIdOf(socket: TLSSocket, { own }: ReturnType<typeof parseTlsTrust>): string | null {
  const [shown] = presentedChainOf(socket);
  const names = shown?.subjectAltName;
  if (names === undefined) return null;
  // After a restore without the CA key, a client CA has signed the peer certificates of the lost nodes.
  const [claimed] = nodeIdsOf(names);
  const name = commonNameOf(socket);
  return claimed ?? (NODE_ID.test(name) && isSignedByAny(shown, own) ? name : null);
}

export function parseTlsTrust({ ca, trust: { revoked, clientCas } = EMPTY_TRUST_STORE }: TlsPems) {
  return { revoked, own: parseCertificates(ca), clientCas: parseCertificates(clientCas.join('')) };
}

function refusalOf(socket: TLSSocket, trust: ReturnType<typeof parseTlsTrust>): 'revoked' | 'untrusted' | null {
  const { revoked, own, clientCas } = trust;
  if (revoked.length === 0 && clientCas.length === 0) return null;
  const [shown, ...sent] = presentedChainOf(socket);
  if (shown === undefined) return 'untrusted';
  if (isCertificateRevoked(revoked, shown)) return 'revoked';
  // Skip the chain check for the cluster's own CA, which is replaced but never revoked.
  if (isSignedByAny(shown, own)) return null;
  if (chainOf(shown, [...sent, ...clientCas]).some((one) => isCertificateRevoked(revoked, one))) return 'revoked';
  // The console's name gives root's rights, so only the cluster's own authority may grant it.
  return commonNameOf(socket) === CONSOLE_USER ? 'untrusted' : null;
}

/** Follows every path upwards, because Node does not say which one TLS has verified. */
function chainOf(shown: X509Certificate, authorities: readonly X509Certificate[]): X509Certificate[] {
  const chain = new Set([shown]);
  for (const lower of chain) for (const upper of authorities) if (lower.checkIssued(upper)) chain.add(upper);
  return [...chain];
}

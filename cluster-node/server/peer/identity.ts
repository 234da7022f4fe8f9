/** Identifies the other end: the node id is in the certificate as the URI `synod:<nodeId>` (SAN). */
import { X509Certificate } from 'node:crypto';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { nodeIdsOf } from '../../shared/contract/cluster/trust.ts';
import type { TlsPems } from '../net/current-tls.ts';

export type PeerTls = TlsPems;

/** The DER that precedes the authority key identifier in Synod's certificates. Node has no accessor for it. */
const BEFORE_CA_KEY_ID = Buffer.from('0603551d23041830168014', 'hex');
const KEY_ID_BYTES = 20;

export function peerNodeIds(socket: TLSSocket): string[] {
  return nodeIdsOf(socket.getPeerX509Certificate()?.subjectAltName);
}

/** For `tls.connect`: the name that counts is the node's id, not the address under which it was reached. */
export function checkNodeIdentity(nodeId: string): (host: string, certificate: PeerCertificate) => Error | undefined {
  return (host, certificate) => {
    const claimed = nodeIdsOf(certificate.subjectaltname);
    if (claimed.includes(nodeId)) return undefined;
    return new Error(
      `${host} showed a certificate for ${claimed.join(', ') || 'no node'} where ${nodeId} was expected`,
    );
  };
}

/**
 * The key identifier of the CA that signed the server's certificate, if the certificate names `nodeId` and that CA did
 * not sign this node's certificate. A cluster's CAs cannot be told apart by name. The result is unverified, so it must
 * grant no access.
 */
export function foreignCaKeyIdOf(socket: TLSSocket, nodeId: string, own: PeerTls): string | undefined {
  const { raw, subjectaltname } = socket.getPeerCertificate();
  if (!nodeIdsOf(subjectaltname).includes(nodeId)) return undefined;
  const keyId = caKeyIdIn(raw);
  return keyId === caKeyIdIn(new X509Certificate(own.cert).raw) ? undefined : keyId;
}

function caKeyIdIn(certificate: Buffer): string | undefined {
  const at = certificate.indexOf(BEFORE_CA_KEY_ID);
  return at < 0 ? undefined : certificate.subarray(at + BEFORE_CA_KEY_ID.length).toString('hex', 0, KEY_ID_BYTES);
}

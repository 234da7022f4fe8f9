/**
 * Tells whether a peer knows the log entries, snapshots and frames that were added after the first release. Nodes agree on that in the
 * TLS handshake (ALPN), which older nodes ignore; they would refuse a longer hello.
 */
import type { TLSSocket } from 'node:tls';

const CURRENT = 'synod/2';

export type PeerRelease = 'current' | 'older';

/** TLS options for both ends of a connection. */
export const releaseOffer = { ALPNProtocols: [CURRENT] };

export function releaseAt(socket: TLSSocket): PeerRelease {
  return socket.alpnProtocol === CURRENT ? 'current' : 'older';
}

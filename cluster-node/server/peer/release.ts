/** Nodes negotiate their `PeerRelease` through ALPN in the TLS handshake. */
import type { TLSSocket } from 'node:tls';
import { PEER_RELEASES, type PeerRelease } from '../../shared/contract/cluster/peer-release.ts';

const protocolOf = (release: PeerRelease) => `synod/${release}`;

/** TLS options for both ends of a connection. A server chooses the first protocol in its list that the client offers. */
export const releaseAlpnOptions = { ALPNProtocols: PEER_RELEASES.map(protocolOf) };

/** Chosen instead by a connection that asks about backups (backups/exchange.ts). */
export const BACKUPS_ALPN_PROTOCOL = 'synod-backups';

/** null: the peer has not negotiated. A peer that offers only other protocols already fails in the handshake. */
export function negotiatedRelease({ alpnProtocol }: TLSSocket): PeerRelease | null {
  return PEER_RELEASES.find((release) => protocolOf(release) === alpnProtocol) ?? null;
}

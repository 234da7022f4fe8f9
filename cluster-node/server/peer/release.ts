/**
 * Determines which log entries, snapshots and frames a peer supports. Nodes negotiate this through ALPN in the TLS
 * handshake, because nodes of the first release ignore ALPN but would refuse a longer hello.
 */
import type { TLSSocket } from 'node:tls';
import type { PeerRelease } from '../../shared/contract/cluster/peer-release.ts';

/**
 * Newest first, because a server chooses the first protocol in its list that the client supports. The next name is
 * `synod/10`: nodes of 0.6.0 offer `synod/9`, and send snapshot requests that only they understand to peers that accept it.
 */
const protocols = new Map<string, PeerRelease>([
  ['synod/8', 'certificateErrors'],
  ['synod/7', 'checkedWrites'],
  ['synod/6', 'stamps'],
  ['synod/5', 'logReports'],
  ['synod/4', 'snapshotsByBytes'],
  ['synod/3', 'largeRequests'],
  ['synod/2', 'administration'],
]);

/** TLS options for both ends of a connection. */
export const releaseAlpnOptions = { ALPNProtocols: [...protocols.keys()] };

/** Chosen instead by a connection that asks about backups (backups/exchange.ts). */
export const BACKUPS_ALPN_PROTOCOL = 'synod-backups';

export function negotiatedRelease({ alpnProtocol }: TLSSocket): PeerRelease {
  return protocols.get(alpnProtocol || '') ?? 'first';
}

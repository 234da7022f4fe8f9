/** Judges the certificates that TLS has verified at the client port, and again whenever the node's trust changes. */
import type { TLSSocket } from 'node:tls';
import { CONSOLE_USER } from '../contract/console-user.ts';
import { isRevoked, NO_TRUST } from '../contract/trust.ts';
import { addressOf } from '../net/address.ts';
import { certificatesIn, isOfAny, type TlsTexts } from '../net/current-tls.ts';
import { commonNameOf } from './caller.ts';
import type { OnRefused } from './refused-handshakes.ts';

/** The returned function says whether a new connection stays. One that is refused, then or later, is closed. */
export function admission(texts: TlsTexts, onRefused: OnRefused): (socket: TLSSocket) => boolean {
  const open = new Set<TLSSocket>();
  const stays = (socket: TLSSocket) => {
    const refusal = refusalOf(socket, texts);
    if (refusal === null) return true;
    onRefused(addressOf(socket), refusal);
    socket.destroy();
    return false;
  };
  texts.onChange?.(() => {
    for (const socket of open) if (!socket.destroyed) stays(socket);
  });
  return (socket) => {
    open.add(socket);
    socket.on('close', () => open.delete(socket));
    return stays(socket);
  };
}

function refusalOf(socket: TLSSocket, { ca, trust = NO_TRUST }: TlsTexts): 'revoked' | 'untrusted' | null {
  if (trust.revoked.length === 0 && trust.clientCas.length === 0) return null;
  const shown = socket.getPeerX509Certificate();
  if (shown === undefined) return 'untrusted';
  if (isRevoked(trust.revoked, shown)) return 'revoked';
  // The console's name gives root's rights, so only the cluster's own authority may grant it.
  return commonNameOf(socket) === CONSOLE_USER && !isOfAny(shown, certificatesIn(ca)) ? 'untrusted' : null;
}

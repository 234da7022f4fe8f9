/** Finds out why connections to the client port end before their first call. */
import { type Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { HandshakeRefusal } from '../contract/client-calls.ts';
import { PROBE_SERVER_NAME } from '../contract/probes.ts';
import { addressOf } from '../net/address.ts';
import { commonNameOf } from './caller.ts';

/** `name`: the common name that the refused certificate claims. */
export type OnRefused = (address: string, reason: HandshakeRefusal, name?: string) => void;

const OUT_OF_DATE = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']);
const HUNG_UP = new Set(['ECONNRESET', 'EPIPE', 'ERR_SSL_UNEXPECTED_EOF_WHILE_READING']);
/** OpenSSL's code for an alert that the other side has sent. */
const ALERT = /^ERR_SSL_.*ALERT_/;

/** `wasTurnedAway`: the node closed this connection itself, and has counted that. */
export function watchHandshakes(
  server: Server,
  { onRefused, wasTurnedAway }: { readonly onRefused: OnRefused; readonly wasTurnedAway: (raw: Socket) => boolean },
): void {
  const names = namesOfRefused(server);
  server.on('drop', (remote) => onRefused(addressOf(remote ?? {}), 'overLimit'));
  server.on('tlsClientError', ({ code = '' }: NodeJS.ErrnoException, socket: TLSSocket) => {
    // The TLS socket is closed by now and has forgotten its address. The socket under it has not.
    const under: unknown = Reflect.get(socket, '_parent');
    const raw = under instanceof Socket ? under : socket;
    const reason = wasTurnedAway(raw) || socket.servername === PROBE_SERVER_NAME ? null : reasonOf(code, socket, raw);
    if (reason !== null) onRefused(addressOf(raw), reason, names.get(socket));
  });
}

/**
 * Node.js closes a socket with a bad certificate before it reports the error, and the certificate is then gone. `keylog`
 * is the only event that shows the socket earlier. Its keys are not looked at.
 */
function namesOfRefused(server: Server): WeakMap<TLSSocket, string> {
  const names = new WeakMap<TLSSocket, string>();
  server.on('keylog', (_: Buffer, socket: TLSSocket) => {
    if (names.has(socket)) return;
    names.set(socket, '');
    socket.prependOnceListener('secure', () => {
      const handle = Reflect.get(socket, 'ssl') as { verifyError?: () => unknown } | null;
      if (handle?.verifyError?.()) names.set(socket, commonNameOf(socket));
    });
  });
  return names;
}

function reasonOf(code: string, socket: TLSSocket, raw: Socket): HandshakeRefusal | null {
  // Despite its type, this is OpenSSL's code.
  const flaw: unknown = socket.authorizationError;
  if (typeof flaw === 'string') return OUT_OF_DATE.has(flaw) ? 'expired' : 'untrusted';
  if (code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') return 'noCertificate';
  if (HUNG_UP.has(code)) return raw.bytesRead > 0 ? 'aborted' : null;
  return ALERT.test(code) ? 'aborted' : 'protocol';
}

/** Finds out why connections to the client port end before their first call. */
import { type Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { HandshakeRefusal } from '../../../shared/contract/clients/client-calls.ts';
import { PROBE_SERVER_NAME } from '../../../shared/contract/clients/probes.ts';
import { remoteAddressOf } from '../../net/address.ts';
import { commonNameOf } from './caller.ts';

/** `name`: the common name that the refused certificate claims. */
export type OnRefusedHandshake = (address: string, reason: HandshakeRefusal, name?: string) => void;

const OUT_OF_DATE = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']);
const HUNG_UP = new Set(['ECONNRESET', 'EPIPE', 'ERR_SSL_UNEXPECTED_EOF_WHILE_READING']);
/** OpenSSL's code for an alert that the other side has sent. */
const ALERT = /^ERR_SSL_.*ALERT_/;

interface HandshakeWatchDeps {
  readonly onRefused: OnRefusedHandshake;
  /** The client aborted with a TLS alert, instead of just hanging up as etcdctl does on its spare connections. */
  readonly onAlert: () => void;
  /** The node closed this connection itself, and has counted that. */
  readonly wasTurnedAway: (raw: Socket) => boolean;
}

export function watchHandshakes(server: Server, { onRefused, onAlert, wasTurnedAway }: HandshakeWatchDeps): void {
  server.on('tlsClientError', ({ code = '' }: NodeJS.ErrnoException, socket: TLSSocket) => {
    // The TLS socket is closed by now and has forgotten its address. The socket under it has not.
    const under: unknown = Reflect.get(socket, '_parent');
    const raw = under instanceof Socket ? under : socket;
    const reason = wasTurnedAway(raw) || socket.servername === PROBE_SERVER_NAME ? null : reasonOf(code, socket, raw);
    if (reason !== null) onRefused(remoteAddressOf(raw), reason, commonNameOf(socket));
    if (reason === 'aborted' && ALERT.test(code)) onAlert();
  });
}

/** Why TLS has not verified the client's certificate. null: it has, or has not come that far. */
export function verificationFlawOf(socket: TLSSocket): 'expired' | 'untrusted' | null {
  // Despite its type, this is OpenSSL's code.
  const flaw: unknown = socket.authorizationError;
  if (!flaw) return null;
  return typeof flaw === 'string' && OUT_OF_DATE.has(flaw) ? 'expired' : 'untrusted';
}

function reasonOf(code: string, socket: TLSSocket, raw: Socket): HandshakeRefusal | null {
  const flaw = verificationFlawOf(socket);
  if (flaw !== null) return flaw;
  if (code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') return 'noCertificate';
  if (HUNG_UP.has(code)) return raw.bytesRead > 0 ? 'aborted' : null;
  return ALERT.test(code) ? 'aborted' : 'protocol';
}

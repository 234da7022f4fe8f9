/** Finds out why connections to the client port end before their first call. */
import { X509Certificate } from 'node:crypto';
import { isIP, type Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { HandshakeDetails } from '../../../monitoring/metrics/clients/refused-clients.ts';
import type { HandshakeRefusal } from '../../../shared/contract/clients/client-calls.ts';
import { PROBE_SERVER_NAME } from '../../../shared/contract/clients/probes.ts';
import { remoteAddressOf } from '../../net/address.ts';
import { presentedChainOf, type TlsPems } from '../../net/current-tls.ts';
import { commonNameOf } from './caller.ts';

export type OnRefusedHandshake = (address: string, reason: HandshakeRefusal, details?: HandshakeDetails) => void;

const OUT_OF_DATE = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']);
const HUNG_UP = new Set(['ECONNRESET', 'EPIPE', 'ERR_SSL_UNEXPECTED_EOF_WHILE_READING']);
/** OpenSSL's code for an alert that the other side has sent. */
const ALERT = /^ERR_SSL_.*ALERT_/;

interface HandshakeWatchDeps {
  readonly tls: TlsPems;
  readonly onRefused: OnRefusedHandshake;
  /** The client aborted with a TLS alert, instead of just hanging up as etcdctl does on its spare connections. */
  readonly onAlert: () => void;
  /** The node closed this connection itself, and has counted that. */
  readonly wasTurnedAway: (raw: Socket) => boolean;
}

export function watchHandshakes(server: Server, { tls, onRefused, onAlert, wasTurnedAway }: HandshakeWatchDeps): void {
  server.on('tlsClientError', ({ code = '' }: NodeJS.ErrnoException, socket: TLSSocket) => {
    // The TLS socket is closed by now and has forgotten its address. The socket under it has not.
    const under: unknown = Reflect.get(socket, '_parent');
    const raw = under instanceof Socket ? under : socket;
    const reason = wasTurnedAway(raw) || isProbe(socket) ? null : reasonOf(code, socket, raw);
    if (reason === null) return;
    const isAlert = reason === 'aborted' && ALERT.test(code);
    const seen = (reason === 'aborted' && lackedNameOf(socket, tls)) || { error: certificateErrorOf(socket) ?? code };
    onRefused(remoteAddressOf(raw), reason, { name: commonNameOf(socket), isAlert, ...seen });
    if (isAlert) onAlert();
  });
}

export const isProbe = ({ servername }: TLSSocket) => servername === PROBE_SERVER_NAME;

/** Parsing costs as much as the rest of a handshake. */
const parsedCertificates = new WeakMap<TlsPems, { readonly pem: string; readonly certificate: X509Certificate }>();

/** null: the client named no host, as when it connects to an IP address, or the node's certificate has that name. */
export function lackedNameOf(socket: TLSSocket, tls: TlsPems): HandshakeDetails | null {
  const { servername } = socket;
  if (!servername || isProbe(socket)) return null;
  let parsed = parsedCertificates.get(tls);
  if (parsed?.pem !== tls.cert) {
    parsed = { pem: tls.cert, certificate: new X509Certificate(tls.cert) };
    parsedCertificates.set(tls, parsed);
  }
  // The checks throw for a malformed name.
  const name = servername.replace(/[^\w.:-]/g, '?');
  const { certificate } = parsed;
  if ((isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name)) !== undefined) return null;
  return { isNameLacking: true, error: `the node's certificate lacks the name "${name}", which the client asked for` };
}

/** OpenSSL's code for a certificate that it could not verify, with the dates if they are the reason. */
export function certificateErrorOf(socket: TLSSocket): string | undefined {
  const flaw = verificationFlawOf(socket);
  if (flaw === null) return undefined;
  const code = String(socket.authorizationError);
  const [shown] = presentedChainOf(socket);
  return flaw === 'expired' && shown ? `${code} (valid from ${shown.validFrom} to ${shown.validTo})` : code;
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

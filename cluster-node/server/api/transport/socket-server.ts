/** Performs the TLS handshake, and finds out which protocol a client speaks. */
import { createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { VITALS_ALPN_PROTOCOL } from '../../../shared/contract/clients/probes.ts';
import { remoteAddressOf } from '../../net/address.ts';
import type { ClientFaultFilter } from '../../net/client-filter.ts';
import { type TlsPems, createTlsServer } from '../../net/current-tls.ts';
import { readHttp2Preface } from './http2/preface.ts';

/**
 * As in etcd: a post-quantum key exchange if the client supports one, and otherwise the group for which it has sent a key.
 * A host's OpenSSL configuration may prefer P-384, which adds a round trip and doubles the cost of a handshake.
 */
const KEY_EXCHANGE_GROUPS = '?X25519MLKEM768:?SecP384r1MLKEM1024/?X25519:P-256:P-384:P-521';
/** A socket has more listeners than the default maximum, above which Node.js prints a warning. */
const MAX_SOCKET_LISTENERS = 20;

interface SocketHandlers {
  /** TLS then completes every handshake, and `admits` must refuse certificates that it could not verify. */
  readonly isCertificateOptional: boolean;
  readonly admits: (socket: TLSSocket) => boolean;
  readonly onHttp1: (socket: Socket) => void;
  readonly onHttp2: (socket: Socket) => void;
  readonly onReport: (socket: TLSSocket) => void;
  readonly onWrongProtocol: (address: string) => void;
}

/**
 * Hands over a socket once the client is authenticated and its protocol is known. Over TLS, that must be the negotiated
 * protocol. This server does not listen: it is given paused sockets as `connection` events.
 */
export function createSocketServer(
  tlsTexts: TlsPems | null,
  { isCertificateOptional, admits, onHttp1, onHttp2, onReport, onWrongProtocol }: SocketHandlers,
  filter: ClientFaultFilter,
): Server {
  const onSocket = (socket: Socket, agreed: 'h2' | 'http/1.1' | null): void => {
    // A lost connection needs no report, but without a listener the error would end the process.
    socket.on('error', () => {});
    socket.setMaxListeners(MAX_SOCKET_LISTENERS);
    filter.watch(socket);
    const refuse = () => {
      onWrongProtocol(remoteAddressOf(socket));
      socket.destroy();
    };
    readHttp2Preface(socket, {
      isHttp2: () => (agreed === 'http/1.1' ? refuse() : onHttp2(socket)),
      isOther: () => (agreed === 'h2' ? refuse() : onHttp1(socket)),
    });
  };
  if (!tlsTexts) return createServer((socket) => onSocket(socket.resume(), null));
  const options = {
    requestCert: true,
    rejectUnauthorized: !isCertificateOptional,
    minVersion: 'TLSv1.2',
    ecdhCurve: KEY_EXCHANGE_GROUPS,
    ALPNProtocols: ['h2', 'http/1.1', VITALS_ALPN_PROTOCOL],
  } as const;
  return createTlsServer(tlsTexts, options, (socket) => {
    if (!admits(socket)) return;
    if (socket.alpnProtocol === VITALS_ALPN_PROTOCOL) return onReport(socket);
    // A client that negotiates no protocol speaks HTTP/1.1.
    onSocket(socket, socket.alpnProtocol === 'h2' ? 'h2' : 'http/1.1');
  });
}

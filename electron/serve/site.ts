/** Where the console listens, and which requests are meant for it. */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';

export interface ConsoleSite {
  /** The IP address to listen on. Default: 127.0.0.1. Any address but a loopback address needs `tls`. */
  readonly listen?: string | undefined;
  /** The origin that browsers use, such as a proxy's. Default: the address and port that the console listens on. */
  readonly url?: URL | undefined;
  /** In PEM. */
  readonly tls?: { readonly cert: string; readonly key: string } | undefined;
}

/** `host`: an IP address, or the host name of a URL. */
export function isLoopback(host: string): boolean {
  const address = host.replace(/^::ffff:/, '');
  return ['localhost', '::1', '[::1]'].includes(host) || (isIP(address) === 4 && address.startsWith('127.'));
}

/**
 * Against DNS rebinding, which needs a name of the attacker's. Any port is accepted, because tunnels and proxies change
 * it.
 */
export function hasOwnHost({ headers }: IncomingMessage, { url }: ConsoleSite): boolean {
  const hostname = URL.parse(`http://${headers.host ?? ''}`)?.hostname;
  return hostname !== undefined && (isLoopback(hostname) || hostname === url?.hostname);
}

/** Whether one of the console's own pages has sent the request. A page on another local port has not. */
export function hasOwnOrigin({ headers }: IncomingMessage, { url }: ConsoleSite): boolean {
  const origin = URL.parse(headers.origin ?? '');
  if (origin === null) return false;
  return origin.origin === url?.origin || (isLoopback(origin.hostname) && origin.host === headers.host);
}

/** Only a proxy on this computer is believed, and only about the last address, which it has added itself. */
export function browserAddressOf({ socket, headers }: IncomingMessage, { url }: ConsoleSite): string {
  const peer = socket.remoteAddress ?? 'an unknown address';
  const forwarded = String(headers['x-forwarded-for']).split(',').at(-1)?.trim() ?? '';
  const address = url !== undefined && isLoopback(peer) && isIP(forwarded) !== 0 ? forwarded : peer;
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}

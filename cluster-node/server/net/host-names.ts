/** The host names and addresses in a node's certificate. */
import type { X509Certificate } from 'node:crypto';
import { isIPv6, SocketAddress } from 'node:net';

export const LOOPBACK_NAMES = ['localhost', '127.0.0.1', '::1'];

/** In the certificate's order, which begins with the node's address. */
export function hostNamesIn(certificate: X509Certificate | undefined): string[] {
  const found = [...(certificate?.subjectAltName ?? '').matchAll(/(?:DNS|IP Address):([^,]+)/g)];
  return found.map(([, name = '']) =>
    isIPv6(name) ? new SocketAddress({ address: name, family: 'ipv6' }).address : name,
  );
}

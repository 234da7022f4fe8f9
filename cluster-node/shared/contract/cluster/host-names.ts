/** The host names and addresses in a certificate. */

export const LOOPBACK_NAMES = ['localhost', '127.0.0.1', '::1'];

/** In the certificate's order. A node's certificate begins with the node's address. */
export function hostNamesIn(certificate: { readonly subjectAltName?: string | undefined } | undefined): string[] {
  const found = (certificate?.subjectAltName ?? '').matchAll(/(?:DNS|IP Address):([^,]+)/g);
  // OpenSSL writes an IPv6 address in full, and a URL has its short form.
  return Array.from(found, ([, name = '']) => URL.parse(`http://[${name}]`)?.hostname.slice(1, -1) ?? name);
}

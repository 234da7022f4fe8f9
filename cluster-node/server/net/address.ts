/** The remote address of a connection. An IPv4-mapped IPv6 address is returned as plain IPv4. */
export function remoteAddressOf({ remoteAddress }: { readonly remoteAddress?: string | undefined }): string {
  return remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? 'unknown address';
}

/** The address of a connection's other end. An IPv4 address looks the same on a port for IPv6. */
export function remoteAddressOf({ remoteAddress }: { readonly remoteAddress?: string | undefined }): string {
  return remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? 'unknown address';
}

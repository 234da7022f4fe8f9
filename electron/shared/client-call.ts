/** How an etcd client reaches a cluster: endpoints and, with TLS, certificate files. */
export interface ClientAccess {
  readonly endpoints: readonly string[];
  /** Paths on the computer that the engine runs on. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string } | null;
}

/** A read-only etcdctl command for a shell. The reader replaces `endpoint status` with another command. */
export function etcdctlStatusCommand({ endpoints, tls }: ClientAccess): string {
  const files = tls === null ? [] : ['--cacert', tls.ca, '--cert', tls.cert, '--key', tls.key];
  const words = ['etcdctl', '--endpoints', endpoints.join(','), ...files, 'endpoint', 'status', '-w', 'table'];
  return `ETCDCTL_API=3 ${words.map(quoted).join(' ')}`;
}

/** Quotes one word for a POSIX shell. */
function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** How an etcd client reaches a cluster, and a command that shows it. */
import { type AccessState, type ListedCertificate, ROOT_USER_AND_ROLE_NAME } from '../contract/keys/users.ts';

export interface ClientAccess {
  readonly endpoints: readonly string[];
  /** Paths on the computer that the engine runs on. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string } | null;
}

/** As whom a client acts while authentication is on. `none`: no user has a password, or a certificate on this computer. */
export type ClientLogin =
  | { readonly kind: 'certificate'; readonly user: string; readonly cert: string }
  | { readonly kind: 'password'; readonly user: string; readonly needsCertificate: boolean }
  | { readonly kind: 'none'; readonly user: string };

interface LoginFacts {
  readonly state: Pick<AccessState, 'isEnabled' | 'users'>;
  readonly certificates: readonly ListedCertificate[];
  readonly needsCertificate: boolean;
}

/** Chooses among the existing credentials, and root's last. null: authentication is off. */
export function chooseLogin({ state, certificates, needsCertificate }: LoginFacts): ClientLogin | null {
  if (!state.isEnabled) return null;
  const isRoot = ({ roles }: LoginFacts['state']['users'][number]) => Number(roles.includes(ROOT_USER_AND_ROLE_NAME));
  const users = state.users.filter(({ roles }) => roles.length > 0).toSorted((a, b) => isRoot(a) - isRoot(b));
  const usable = certificates.filter(
    ({ kind, state: validity }) => ['operator', 'user'].includes(kind) && ['valid', 'endsSoon'].includes(validity),
  );
  for (const { name: user, hasPassword } of users) {
    const cert = usable.find(({ name }) => name === user)?.path;
    if (cert !== undefined) return { kind: 'certificate', user, cert };
    if (hasPassword) return { kind: 'password', user, needsCertificate };
  }
  return { kind: 'none', user: users[0]?.name ?? ROOT_USER_AND_ROLE_NAME };
}

export function withLoginFiles(access: ClientAccess, login: ClientLogin | null): ClientAccess {
  if (login?.kind !== 'certificate' || access.tls === null) return access;
  return { ...access, tls: { ...access.tls, cert: login.cert, key: login.cert.replace(/pem$/, 'key') } };
}

export function describeLogin(login: ClientLogin): string {
  const ways = {
    certificate: `This certificate acts as the user ${login.user}.`,
    password: `etcdctl logs in as the user ${login.user}, and asks for the password.`,
    none: `No user has a password, or a certificate on this computer. To read or write keys, issue a certificate for ${login.user}.`,
  };
  return `Authentication is on. ${ways[login.kind]}`;
}

/** A read-only etcdctl command for a shell. The reader replaces `endpoint status` with another command. */
export function etcdctlStatusCommand(access: ClientAccess, login: ClientLogin | null = null): string {
  const { endpoints, tls } = withLoginFiles(access, login);
  const needsCertificate = login?.kind !== 'password' || login.needsCertificate;
  const files =
    tls === null ? [] : ['--cacert', tls.ca, ...(needsCertificate ? ['--cert', tls.cert, '--key', tls.key] : [])];
  const user = login?.kind === 'password' ? ['--user', login.user] : [];
  const words = ['etcdctl', '--endpoints', endpoints.join(','), ...files, ...user, 'endpoint', 'status', '-w', 'table'];
  return `ETCDCTL_API=3 ${words.map(quoted).join(' ')}`;
}

/** Quotes one word for a POSIX shell. */
function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

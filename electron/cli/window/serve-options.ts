/** Checks the options of `synod serve`, and reads the files that they name. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import { type Role, roleSchema } from '../../contract/model/person.ts';
import { errorReason } from '../../engine/state/computer/error-text.ts';
import type { ConsoleServerOptions } from '../../serve/serve.ts';
import { isLoopback } from '../../serve/site.ts';
import { readSecretFile } from '../parsing/text-input.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote } from '../printing/result.ts';

export interface ServeFlags {
  readonly port: number;
  readonly listen?: string;
  readonly url?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly oidcIssuer?: string;
  readonly oidcClientId?: string;
  readonly oidcClientSecretFile?: string;
  readonly oidcRole?: readonly string[];
}

export type ServeOptions = Pick<ConsoleServerOptions, 'port' | 'listen' | 'url' | 'tls' | 'sso'>;

/** Throws UsageError. */
export async function readServeOptions(flags: ServeFlags): Promise<ServeOptions> {
  const { port, listen } = flags;
  const url = flags.url === undefined ? undefined : parseSecureUrl('--url', flags.url);
  if (url !== undefined && url.href !== `${url.origin}/`)
    throw new UsageError(`--url cannot have a path. Give the console a host name or a port of its own: ${url.origin}`);
  if (url !== undefined && port === 0) throw new UsageError('--url needs --port, the port to listen on');
  const tls = await readTls(flags);
  if (tls !== undefined && url?.protocol === 'http:') throw new UsageError('with --tls-cert, --url must use https');
  if (listen !== undefined && isIP(listen) === 0) throw new UsageError('--listen needs an IP address, such as 0.0.0.0');
  if (listen !== undefined && !isLoopback(listen)) {
    if (tls === undefined)
      throw new UsageError(
        `--listen ${listen} needs --tls-cert and --tls-key. Without TLS, use ssh -L or a proxy on this computer`,
      );
    if (url === undefined) throw new UsageError(`--listen ${listen} needs --url, the address that browsers use`);
  }
  return { port, listen, url, tls, sso: await readSso(flags) };
}

function parseSecureUrl(flag: string, text: string): URL {
  const url = URL.parse(text);
  if (url?.protocol !== 'https:' && !(url?.protocol === 'http:' && isLoopback(url.hostname)))
    throw new UsageError(`${flag} must begin with https://. Only a loopback address may use http://`);
  if (url.username !== '' || url.password !== '') throw new UsageError(`${flag} cannot have a user or a password`);
  return url;
}

async function readTls({ tlsCert, tlsKey }: ServeFlags): Promise<ServeOptions['tls']> {
  if (tlsCert === undefined && tlsKey === undefined) return undefined;
  if (tlsCert === undefined || tlsKey === undefined) throw new UsageError('--tls-cert and --tls-key need each other');
  const tls = { cert: await readSecretFile(tlsCert, '--tls-cert'), key: await readSecretFile(tlsKey, '--tls-key') };
  try {
    createSecureContext(tls);
    if (!new X509Certificate(tls.cert).checkPrivateKey(createPrivateKey(tls.key))) throw new Error('they do not match');
  } catch (error) {
    throw new UsageError(
      `--tls-cert and --tls-key must be a certificate and its unencrypted key, in PEM: ${errorReason(error)}`,
    );
  }
  return tls;
}

async function readSso(flags: ServeFlags): Promise<ServeOptions['sso']> {
  const { oidcIssuer, oidcClientId: clientId, oidcClientSecretFile, oidcRole, url } = flags;
  if ([oidcIssuer, clientId, oidcClientSecretFile, oidcRole].every((flag) => flag === undefined)) return undefined;
  if (oidcIssuer === undefined || clientId === undefined || oidcClientSecretFile === undefined || url === undefined)
    throw new UsageError('single sign-on needs --oidc-issuer, --oidc-client-id, --oidc-client-secret-file and --url');
  const issuer = parseSecureUrl('--oidc-issuer', oidcIssuer);
  const clientSecret = (await readSecretFile(oidcClientSecretFile, '--oidc-client-secret-file')).trim();
  if (clientSecret === '') throw new UsageError('--oidc-client-secret-file: the file is empty');
  return { issuer, clientId, clientSecret, groupRoles: parseGroupRoles(oidcRole ?? []), warn: printNote };
}

function parseGroupRoles(texts: readonly string[]): Map<string, Role> {
  const roles = new Map<string, Role>();
  for (const text of texts) {
    // The name of a group in LDAP contains "=" too.
    const [, group, typed] = /^(.+)=([^=]*)$/.exec(text) ?? [];
    const role = roleSchema.safeParse(typed).data;
    if (group === undefined || role === undefined)
      throw new UsageError(`--oidc-role ${text}: write GROUP=viewer, GROUP=operator or GROUP=admin`);
    if (roles.has(group)) throw new UsageError(`--oidc-role names the group ${group} twice`);
    roles.set(group, role);
  }
  return roles;
}

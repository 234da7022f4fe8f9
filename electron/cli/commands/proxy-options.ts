/** The options of `cluster configure` for the proxy. */
import type { Command } from 'commander';
import type { ProxySettings } from '../../../cluster-node/contract/outbound.ts';
import { EXCEPTION_FORMS, exceptionsIn, type NewProxy, newProxySchema } from '../../contract/proxy.ts';
import { UsageError } from '../context.ts';
import { joinByComma } from '../options.ts';
import { secretFromStdin } from '../secret.ts';

export interface ProxyOptions {
  readonly proxy?: string;
  readonly proxyExcept?: string;
  readonly proxyUser?: string;
  readonly proxyPasswordStdin?: boolean;
}

export function addProxyOptions(command: Command): Command {
  return command
    .option('--proxy <url>', 'the HTTP proxy for alerts and S3, or off; the nodes follow at once')
    .option('--proxy-except <hosts>', `reach these directly: ${EXCEPTION_FORMS}; or off`, joinByComma)
    .option('--proxy-user <name>', 'log in at the proxy as this user, or off')
    .option('--proxy-password-stdin', "read that user's password from stdin");
}

/** What is not given stays. null: no proxy. Throws UsageError, which never quotes a value. */
export async function proxyIn(given: ProxyOptions, present: ProxySettings | undefined): Promise<NewProxy | null> {
  const { proxy: url = present?.url, proxyExcept, proxyUser, proxyPasswordStdin } = given;
  if (url === 'off' && (proxyExcept ?? proxyUser ?? proxyPasswordStdin) === undefined) return null;
  if (url === undefined || url === 'off') throw new UsageError('the other options for a proxy need --proxy URL');
  if (url.includes('@')) throw new UsageError('--proxy: give the login with --proxy-user and --proxy-password-stdin');
  const user = proxyUser === 'off' ? undefined : (proxyUser ?? present?.user);
  const isKnown = URL.parse(url)?.origin === present?.url && user === present?.user;
  if (user !== undefined && !isKnown && !proxyPasswordStdin)
    throw new UsageError('a new proxy or user needs --proxy-password-stdin, or --proxy-user off for no login');
  const password = proxyPasswordStdin
    ? await secretFromStdin('--proxy-password-stdin', "The proxy's password: ")
    : undefined;
  const except = proxyExcept === undefined ? present?.except : exceptionsIn(proxyExcept === 'off' ? '' : proxyExcept);
  const parsed = newProxySchema.safeParse({ url, user, password, except });
  if (parsed.success) return parsed.data;
  const { path: [field] = [], message = '' } = parsed.error.issues[0] ?? {};
  const suffixes: Record<string, string> = { except: '-except', user: '-user', password: '-password-stdin' };
  throw new UsageError(`--proxy${suffixes[String(field)] ?? ''}: ${message}`);
}

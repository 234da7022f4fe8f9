/** A cluster's timeouts, settings and proxy. */
import { timeoutBounds } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import type { ProxySettings } from '../../../cluster-node/shared/contract/services/outbound.ts';
import { EXCEPTION_FORMS, exceptionsIn, type NewProxy, newProxySchema } from '../../contract/proxy.ts';
import { describeSettings, notAppliedOf } from '../../contract/settings.ts';
import { settingOptions, settingsChangeOf } from '../cluster-options.ts';
import { command, type Values } from '../command.ts';
import { notePlannedSteps } from '../consent.ts';
import { note, printResult, UsageError } from '../context.ts';
import { storedCluster } from '../find.ts';
import { finish } from '../follow.ts';
import { joinByComma, milliseconds } from '../options.ts';
import { secretFromStdin } from '../text-input.ts';

const proxyOptions = {
  '--proxy <url>': 'the HTTP proxy for alerts and S3, or off; applies at once',
  '--proxy-except <hosts>': { about: `reach these directly: ${EXCEPTION_FORMS}; or off`, parse: joinByComma },
  '--proxy-user <name>': 'log in at the proxy as this user, or off',
  '--proxy-password-stdin': "read that user's password from stdin",
};

export const configureCommand = command('cluster configure <cluster>', {
  about: 'change timeouts and settings; "cluster apply" brings them to the nodes',
  options: {
    '--heartbeat <ms>': {
      about: 'how often the leader contacts the others',
      parse: milliseconds(timeoutBounds.heartbeatMs),
    },
    '--election-timeout <ms>': {
      about: 'how long the leader may be silent before an election',
      parse: milliseconds(timeoutBounds.electionTimeoutMs),
    },
    ...settingOptions,
    ...proxyOptions,
  },
  async run({ cluster: name, flags, ...given }, client) {
    const found = await storedCluster(client, name);
    const { clusterId, lastApplied } = found;
    if (flags.length === 0)
      throw new UsageError(
        `give at least one option. ${name} has ${describeSettings((lastApplied ?? found).settings)}${lastApplied ? `; not yet applied: ${notAppliedOf(found).join(', ')}` : ''}`,
      );
    const isOfProxy = (flag: string) => flag.startsWith('--proxy');
    if (flags.every(isOfProxy)) {
      const proxy = await proxyIn(given, found.proxy);
      await notePlannedSteps(given, client, { kind: 'alertSettings', clusterId, changes: [{ kind: 'proxy', proxy }] });
      return finish(given, client, client.alerts.change({ clusterId, changes: [{ kind: 'proxy', proxy }] }));
    }
    if (flags.some(isOfProxy))
      throw new UsageError(
        'the proxy changes at once, and other settings with the next apply: give them in two commands',
      );
    const chosen = await client.clusters.configure({
      clusterId,
      heartbeatMs: given.heartbeat ?? found.heartbeatMs,
      electionTimeoutMs: given.electionTimeout ?? found.electionTimeoutMs,
      settings: settingsChangeOf(given),
    });
    const saved = `heartbeat ${chosen.heartbeatMs} ms, election timeout ${chosen.electionTimeoutMs} ms, ${describeSettings(chosen.settings)}`;
    printResult(given, chosen, () => `Saved for ${name}: ${saved}. No node was changed yet.`);
    note(`To see the changes: synod cluster plan ${name}`);
  },
});

/** What is not given stays. null: no proxy. Throws UsageError, which never quotes a value. */
async function proxyIn(
  given: Values<typeof proxyOptions>,
  present: ProxySettings | undefined,
): Promise<NewProxy | null> {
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

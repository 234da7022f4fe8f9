/** A cluster's timeouts, settings and proxy. */
import { paxosTimingBounds } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import type { ProxySettings } from '../../../cluster-node/shared/contract/services/outbound.ts';
import {
  PROXY_EXCEPTION_FORMS,
  parseProxyExceptions,
  type NewProxy,
  newProxySchema,
} from '../../contract/basics/proxy.ts';
import { describeSettings, pendingSettingsOf } from '../../contract/model/settings.ts';
import { clusterSettingOptions, settingsChangeOf } from '../parsing/cluster-options.ts';
import { defineCommand, type OptionValues } from '../parsing/command.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import { fetchStoredCluster } from '../parsing/find.ts';
import { appendCommaListOption, millisecondsParser } from '../parsing/options.ts';
import { secretFromStdin } from '../parsing/text-input.ts';
import { applyingOptions, changeSettings } from './change-settings.ts';

const proxyOptions = {
  '--proxy <url>':
    'HTTP proxy through which nodes send alerts and S3 backups, or "off"; takes effect without "cluster apply"',
  '--proxy-except <hosts>': {
    about: `bypass the proxy for these ${PROXY_EXCEPTION_FORMS}; "off" clears the list`,
    parse: appendCommaListOption,
  },
  '--proxy-user <name>': 'user name for proxy authentication, or "off" for no authentication',
  '--proxy-password-stdin': 'read the proxy password from stdin',
};

export const clusterConfigureCommand = defineCommand('cluster configure <cluster>', {
  about: 'change timeouts and settings; add --apply to update the nodes now',
  options: {
    '--heartbeat <ms>': {
      about: 'interval at which the leader sends heartbeats to the other nodes',
      parse: millisecondsParser(paxosTimingBounds.heartbeatMs),
    },
    '--election-timeout <ms>': {
      about: 'how long nodes wait without hearing from the leader before they start an election',
      parse: millisecondsParser(paxosTimingBounds.electionTimeoutMs),
    },
    ...clusterSettingOptions,
    ...proxyOptions,
    ...applyingOptions,
  },
  async run(given, client) {
    const name = given.cluster;
    const flags = given.flags.filter((flag) => !Object.keys(applyingOptions).some((one) => one.split(' ')[0] === flag));
    const found = await fetchStoredCluster(client, name);
    const { clusterId, lastApplied } = found;
    if (flags.length === 0)
      throw new UsageError(
        `specify at least one option. ${name} has ${describeSettings((lastApplied ?? found).settings)}${lastApplied ? `; not yet applied: ${pendingSettingsOf(found).join(', ')}` : ''}`,
      );
    const isOfProxy = (flag: string) => flag.startsWith('--proxy');
    if (flags.every(isOfProxy)) {
      if (given.apply) throw new UsageError('proxy settings take effect immediately, without a question. Omit --apply');
      const proxy = await proxyIn(given, found.proxy);
      return makeAndPrintChange(given, client, {
        request: { kind: 'alertSettings', clusterId, changes: [{ kind: 'proxy', proxy }] },
        hasNoRisks: true,
      });
    }
    if (flags.some(isOfProxy))
      throw new UsageError(
        'proxy settings take effect immediately, but other settings restart the nodes. Change them in two separate commands',
      );
    const wanted = {
      heartbeatMs: given.heartbeat ?? found.heartbeatMs,
      electionTimeoutMs: given.electionTimeout ?? found.electionTimeoutMs,
      settings: settingsChangeOf(given),
    };
    const { result, report } = await changeSettings(given, client, { cluster: found, wanted });
    printResult(given, result, () => report);
  },
});

/** Omitted options keep their values. null: no proxy. Throws UsageError, which never quotes a value. */
async function proxyIn(
  given: OptionValues<typeof proxyOptions>,
  present: ProxySettings | undefined,
): Promise<NewProxy | null> {
  const { proxy: url = present?.url, proxyExcept, proxyUser, proxyPasswordStdin } = given;
  if (url === 'off' && (proxyExcept ?? proxyUser ?? proxyPasswordStdin) === undefined) return null;
  if (url === undefined || url === 'off') throw new UsageError('the other proxy options require --proxy URL');
  if (url.includes('@'))
    throw new UsageError('--proxy: specify the credentials with --proxy-user and --proxy-password-stdin');
  const user = proxyUser === 'off' ? undefined : (proxyUser ?? present?.user);
  const isKnown = URL.parse(url)?.origin === present?.url && user === present?.user;
  if (user !== undefined && !isKnown && !proxyPasswordStdin)
    throw new UsageError('a new proxy or user needs --proxy-password-stdin, or --proxy-user off for no authentication');
  const password = proxyPasswordStdin ? await secretFromStdin('--proxy-password-stdin', 'Proxy password: ') : undefined;
  const except =
    proxyExcept === undefined ? present?.except : parseProxyExceptions(proxyExcept === 'off' ? '' : proxyExcept);
  const parsed = newProxySchema.safeParse({ url, user, password, except });
  if (parsed.success) return parsed.data;
  const { path: [field] = [], message = '' } = parsed.error.issues[0] ?? {};
  const suffixes: Record<string, string> = { except: '-except', user: '-user', password: '-password-stdin' };
  throw new UsageError(`--proxy${suffixes[String(field)] ?? ''}: ${message}`);
}

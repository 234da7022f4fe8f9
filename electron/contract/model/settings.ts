/** A cluster's settings as people read and type them, in the console and on the command line, and changes to them. */
import * as z from 'zod';
import {
  type AutoCompaction,
  type ClusterSettings,
  clusterSettingsSchema,
  DEFAULT_MAX_CONNECTIONS,
  DEFAULT_MAX_REQUEST_BYTES,
  DEFAULT_MAX_TXN_OPS,
  DEFAULT_WATCH_PROGRESS_MS,
  MAX_TLS_SANS,
} from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { parseDurationInput, parseSizeInput, type ParseFailure } from '../basics/quantities.ts';

export {
  type ClusterSettings,
  newClusterSettings,
} from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';

const shape = clusterSettingsSchema.shape;

export const configuredSettingsSchema = z.object({
  heartbeatMs: z.number().int(),
  electionTimeoutMs: z.number().int(),
  settings: clusterSettingsSchema.optional(),
});
export type ConfiguredSettings = z.infer<typeof configuredSettingsSchema>;

/** An absent setting stays as it is, and null removes it. */
export const settingsChangeSchema = z.strictObject(
  Object.fromEntries(Object.entries(shape).map(([name, schema]) => [name, schema.nullish()])) as {
    [Name in SettingName]: z.ZodOptional<z.ZodNullable<(typeof shape)[Name]>>;
  },
);
export type SettingsChange = z.infer<typeof settingsChangeSchema>;

export function applySettingsChange(before: ClusterSettings = {}, change: SettingsChange = {}): ClusterSettings {
  const entries = settingNames.map((name) => [name, change[name] === undefined ? before[name] : change[name]]);
  return clusterSettingsSchema.parse(Object.fromEntries(entries.filter(([, value]) => value != null)));
}

/** A change that sets or removes every setting, so that the result is `wanted` whatever the current settings are. */
export function settingsChangeTo(wanted: ClusterSettings = {}): SettingsChange {
  return settingsChangeSchema.parse(Object.fromEntries(settingNames.map((name) => [name, wanted[name] ?? null])));
}

/** An amount is shown in the first unit that divides it. */
type Units = Readonly<Record<string, number>>;
const times: Units = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };
const sizes: Units = { GiB: 2 ** 30, MiB: 2 ** 20, GB: 1e9, MB: 1e6, '': 1 };
const requestSizes: Units = { MiB: 2 ** 20, MB: 1e6, KiB: 2 ** 10, '': 1 };

interface Setting {
  /** The setting's option on the command line. */
  readonly flag: `--${string}`;
  readonly label: string;
  readonly meaning: string;
  /** What may be typed. */
  readonly forms: string;
  /** Gets lower-case text without spaces. The schema checks the result. */
  readonly read: (text: string) => ParseFailure | true | number | string | Record<string, unknown> | string[] | null;
  /** The value is a list, whose items are separated by spaces or commas. */
  readonly isList?: true;
  /** All values, if there are only a few. */
  readonly choices?: readonly string[];
  readonly show: (settings: ClusterSettings) => string;
  /** Replaces `show` in forms and sentences. `read` accepts it too. */
  readonly showPlain?: (settings: ClusterSettings) => string;
  /** What clients or data lose when the setting has changed. false: nothing. */
  readonly lossOf: (now: ClusterSettings, before: ClusterSettings) => string | false;
}

export type SettingName = keyof ClusterSettings;

const rows = {
  autoCompaction: {
    flag: '--auto-compaction <rule>',
    label: 'Automatic compaction',
    meaning: 'how much key history automatic compaction keeps',
    forms: 'a period from 1s to 365d (such as 1h), a number of revisions (such as "10000 revisions"), or off',
    read: (text) => {
      if (text === 'off') return null;
      const revisions = (/^revision:(\d+)$/.exec(text) ?? /^(?:keep)?(\d+)revisions?$/.exec(text))?.[1];
      if (revisions !== undefined) return { mode: 'revision', revisions: Number(revisions) };
      const ms = parseDurationInput(text.replace(/^(periodic:|keep)/, ''));
      return typeof ms === 'number' ? { mode: 'periodic', retentionMs: Math.round(ms) } : ms;
    },
    show: ({ autoCompaction: rule }) => {
      if (rule === undefined) return 'off';
      return `${rule.mode}:${rule.mode === 'periodic' ? formatAmount(rule.retentionMs, times) : rule.revisions}`;
    },
    showPlain: ({ autoCompaction: rule }) => {
      if (rule === undefined) return 'off';
      return `keep ${rule.mode === 'periodic' ? formatAmount(rule.retentionMs, times) : `${rule.revisions} revisions`}`;
    },
    lossOf: (now, before) =>
      keepsLess(now.autoCompaction, before.autoCompaction) && 'older history is permanently deleted',
  },
  quotaBytes: {
    flag: '--quota <size>',
    label: 'Quota',
    meaning: 'memory that keys and their history may use before puts are refused',
    forms: 'a size such as 2GiB (at least 8MiB), or auto to use the memory that the host can spare',
    read: (text) => (text === 'auto' ? null : parseSizeInput(text)),
    show: ({ quotaBytes }) => (quotaBytes === undefined ? 'auto' : formatAmount(quotaBytes, sizes)),
    lossOf: (now, before) =>
      isSettingLowered(now.quotaBytes, before.quotaBytes, Infinity) && 'puts are refused above that size',
  },
  watchProgressMs: {
    flag: '--watch-progress <time>',
    label: 'Watch progress',
    meaning: 'how often idle watchers are notified of the current revision',
    forms: 'a duration from 100ms to 1d, such as 5s for Kubernetes',
    read: (text) => {
      const ms = parseDurationInput(text);
      return typeof ms !== 'number' ? ms : ms === DEFAULT_WATCH_PROGRESS_MS ? null : Math.round(ms);
    },
    show: ({ watchProgressMs = DEFAULT_WATCH_PROGRESS_MS }) => formatAmount(watchProgressMs, times),
    lossOf: (now, before) =>
      isSettingLowered(before.watchProgressMs, now.watchProgressMs, DEFAULT_WATCH_PROGRESS_MS) &&
      'idle watchers receive progress notifications less often',
  },
  listenMetrics: {
    flag: '--listen-metrics <port>',
    label: 'Metrics port',
    meaning: 'port that serves health checks and metrics without requiring a client certificate',
    forms:
      'a port of 1024 or higher, 127.0.0.1:PORT or [::1]:PORT for local access only, 0.0.0.0:PORT or [::]:PORT for all interfaces, or off',
    read: (text) => {
      if (text === 'off') return null;
      const [, address, port] = /^(?:http:\/\/)?(?:\[?([\d.:]+)\]?:)?(\d+)$/.exec(text) ?? [];
      return { ...(address !== undefined && { address }), port: Number(port) };
    },
    show: ({ listenMetrics: at }) => {
      if (at === undefined) return 'off';
      return at.address === undefined ? String(at.port) : `${bracketed(at.address)}:${at.port}`;
    },
    lossOf: (_, before) =>
      before.listenMetrics !== undefined && 'health checks and scrapers may no longer reach the metrics endpoint',
  },
  maxTxnOps: {
    flag: '--max-txn-ops <number>',
    label: 'Largest transaction',
    meaning: 'maximum number of entries in each of the compare, success and failure lists of a transaction',
    forms: 'a number from 128 to 65536',
    read: (text) => unlessDefault(readCount(text), DEFAULT_MAX_TXN_OPS),
    show: ({ maxTxnOps = DEFAULT_MAX_TXN_OPS }) => String(maxTxnOps),
    lossOf: (now, before) =>
      isSettingLowered(now.maxTxnOps, before.maxTxnOps, DEFAULT_MAX_TXN_OPS) && 'larger transactions are refused',
  },
  maxRequestBytes: {
    flag: '--max-request-bytes <size>',
    label: 'Largest request',
    meaning: 'maximum size of a write request',
    forms: 'a size from 64KiB to 10MiB',
    read: (text) => unlessDefault(parseSizeInput(text), DEFAULT_MAX_REQUEST_BYTES),
    show: ({ maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES }) => formatAmount(maxRequestBytes, requestSizes),
    lossOf: (now, before) =>
      isSettingLowered(now.maxRequestBytes, before.maxRequestBytes, DEFAULT_MAX_REQUEST_BYTES) &&
      'larger values can no longer be written',
  },
  maxConnections: {
    flag: '--max-connections <number>',
    label: 'Connections',
    meaning: 'maximum number of client connections per node',
    forms: 'a number from 64 to 60000',
    read: (text) => unlessDefault(readCount(text), DEFAULT_MAX_CONNECTIONS),
    show: ({ maxConnections = DEFAULT_MAX_CONNECTIONS }) => String(maxConnections),
    lossOf: (now, before) =>
      isSettingLowered(now.maxConnections, before.maxConnections, DEFAULT_MAX_CONNECTIONS) &&
      'a node refuses clients beyond that limit',
  },
  clientCertificates: {
    flag: '--client-certificates <required|optional>',
    label: 'Client certificates',
    meaning: 'whether a client needs a certificate, or may log in with only a password while authentication is enabled',
    forms: 'required or optional',
    choices: ['required', 'optional'],
    read: (text) => (text === 'required' ? null : text),
    show: ({ clientCertificates = 'required' }) => clientCertificates,
    lossOf: ({ clientCertificates }) =>
      clientCertificates
        ? 'anyone who reaches a client port can try to log in'
        : 'clients without a certificate can no longer connect',
  },
  backupEveryMs: {
    flag: '--backup-every <time>',
    label: 'Backup every',
    meaning: 'how often the nodes take a backup automatically',
    forms: 'a duration from 1m to 7d, or off',
    read: (text) => {
      if (text === 'off') return null;
      const ms = parseDurationInput(text);
      return typeof ms === 'number' ? Math.round(ms) : ms;
    },
    show: ({ backupEveryMs }) => (backupEveryMs === undefined ? 'off' : formatAmount(backupEveryMs, times)),
    lossOf: (now, before) =>
      isSettingLowered(before.backupEveryMs, now.backupEveryMs, Infinity) &&
      'more writes are at risk if all disks are lost',
  },
  recordChanges: {
    flag: '--record-changes <on|off>',
    label: 'Record changes',
    meaning: 'whether to record who changed each key and when, and to archive writes for point-in-time restore',
    forms: 'on or off',
    choices: ['on', 'off'],
    read: (text) => (['on', 'true', 'yes'].includes(text) ? true : ['off', 'false', 'no'].includes(text) ? null : text),
    show: ({ recordChanges }) => (recordChanges ? 'on' : 'off'),
    lossOf: ({ recordChanges }) =>
      !recordChanges && 'later changes have no time and no author, and can be restored only from a backup',
  },
  leaderSite: {
    flag: '--leader-site <site>',
    label: 'Leader site',
    meaning: 'site (such as a data center) to which Synod moves the leader whenever that is safe',
    forms: 'a site name, such as east for the hosts labelled site=east, or off',
    read: (text) => (text === 'off' ? null : text.toLowerCase().replace(/^site=/, '')),
    show: ({ leaderSite = 'off' }) => leaderSite,
    lossOf: () => false,
  },
  tlsSans: {
    flag: '--tls-san <names>',
    label: 'Additional names',
    meaning: 'names to add to the TLS certificates of the nodes, such as the name of a load balancer',
    forms: `up to ${MAX_TLS_SANS} host names or IP addresses without ports, separated by commas, or none`,
    isList: true,
    read: (text) => {
      const names = text
        .toLowerCase()
        .split(',')
        .filter((name) => name !== '');
      if (names.includes('none')) return names.length === 1 ? null : [];
      return [...new Set(names.map((name) => name.replace(/^\[(.*)\]$/, '$1').replace(/\.$/, '')))].toSorted();
    },
    show: ({ tlsSans = ['none'] }) => tlsSans.join(','),
    // Removing a name is a lockout.
    lossOf: () => false,
  },
} satisfies Record<SettingName, Setting>;

export type SettingFlag = (typeof rows)[SettingName]['flag'];
export const settingTexts: Readonly<Record<SettingName, Setting>> = rows;
export const settingNames = Object.keys(settingTexts) as SettingName[];

/** The change that the text asks for, or what is wrong with the text. */
export function parseSetting(name: SettingName, text: string): SettingsChange | string {
  const { read, forms, isList } = settingTexts[name];
  // A final M keeps its case: in a duration it may mean months.
  const value = read(text.replace(/\s/g, isList ? ',' : '').replace(/[^M]|M(?!$)/g, (letter) => letter.toLowerCase()));
  const cause =
    typeof value === 'object' &&
    !Array.isArray(value) &&
    (value?.kind === 'ambiguous' || value?.kind === 'unknownUnit') &&
    value.message;
  return (
    settingsChangeSchema.safeParse({ [name]: value }).data ?? (typeof cause === 'string' ? cause : `specify ${forms}`)
  );
}

/** Such as "automatic compaction keep 1h, quota auto, …". */
export function describeSettings(settings: ClusterSettings = {}): string {
  return Object.values(settingTexts)
    .map(({ label, show, showPlain = show }) => `${label.toLowerCase()} ${showPlain(settings)}`)
    .join(', ');
}

export type SettingOrTimeoutName = 'heartbeatMs' | 'electionTimeoutMs' | SettingName;
const configuredNames: readonly SettingOrTimeoutName[] = ['heartbeatMs', 'electionTimeoutMs', ...settingNames];

export function settingValuesOf({ heartbeatMs, electionTimeoutMs, settings }: ConfiguredSettings) {
  return { ...settings, heartbeatMs, electionTimeoutMs };
}

/** Such as "backup every 2m". */
export function describeSetting(
  name: SettingOrTimeoutName,
  { heartbeatMs, electionTimeoutMs, settings = {} }: ConfiguredSettings,
): string {
  if (name === 'heartbeatMs') return `heartbeat ${heartbeatMs} ms`;
  if (name === 'electionTimeoutMs') return `election timeout ${electionTimeoutMs} ms`;
  const { label, show, showPlain = show } = settingTexts[name];
  return `${label.toLowerCase()} ${showPlain(settings)}`;
}

export function changedSettingNames(before: ConfiguredSettings, after: ConfiguredSettings): SettingOrTimeoutName[] {
  return configuredNames.filter((name) => describeSetting(name, before) !== describeSetting(name, after));
}

/** One line for each changed setting, such as "backup-every: 6h -> 1h". */
export function describeSettingChanges(before: ConfiguredSettings, after: ConfiguredSettings): string[] {
  return changedSettingNames(before, after).map((name) => {
    if (name === 'heartbeatMs' || name === 'electionTimeoutMs')
      return `${name === 'heartbeatMs' ? 'heartbeat' : 'election-timeout'}: ${before[name]}ms -> ${after[name]}ms`;
    const { flag, show, showPlain = show } = settingTexts[name];
    return `${flag.slice(2, flag.indexOf(' '))}: ${showPlain(before.settings ?? {})} -> ${showPlain(after.settings ?? {})}`;
  });
}

/** The names on both sides of each `tls-san` line of `describeSettingChanges` that a text quotes. */
export function changedTlsSansIn(text: string): string[] {
  return [...text.matchAll(/\btls-san: (\S+) -> ([^\s)]+)/g)]
    .flatMap(([, before, after]) => `${before},${after}`.split(','))
    .filter((name) => name !== '' && name !== 'none');
}

/** Such as "Configure orders (backup-every: 6h -> 1h)". */
export function titleWithChanges(title: string, changes: readonly string[]): string {
  return changes.length === 0 ? title : `${title} (${changes.join(', ')})`;
}

/** The wanted values that wait for an apply. */
export function pendingSettingsOf(
  cluster: ConfiguredSettings & { lastApplied?: ConfiguredSettings | undefined },
): string[] {
  return changedSettingNames(cluster.lastApplied ?? cluster, cluster).map((name) => describeSetting(name, cluster));
}

function readCount(text: string): number {
  return /^\d+$/.test(text) ? Number(text) : Number.NaN;
}

/** A default is not stored, so that typing it changes no node's configuration. */
function unlessDefault<T>(value: T, standard: number): T | null {
  return value === standard ? null : value;
}

function formatAmount(amount: number, units: Units): string {
  const [unit = '', factor = 1] = Object.entries(units).find(([, size]) => amount % size === 0) ?? [];
  return `${amount / factor}${unit}`;
}

function bracketed(address: string): string {
  return address.includes(':') ? `[${address}]` : address;
}

export function isSettingLowered(now: number | undefined, before: number | undefined, standard: number): boolean {
  return (now ?? standard) < (before ?? standard);
}

function keepsLess(now?: AutoCompaction, before?: AutoCompaction): boolean {
  const amountOf = (rule: AutoCompaction) => (rule.mode === 'periodic' ? rule.retentionMs : rule.revisions);
  return now !== undefined && (now.mode !== before?.mode || amountOf(now) < amountOf(before));
}

/**
 * Evaluates ssh_config(5) for one host, with the same result as the newest `ssh -G`. docs/reference/files.md, "SSH
 * configuration", says why Synod does not call that. If ssh is installed, the tests compare both for many
 * configurations.
 */
import { join } from 'node:path';
import { systemSshDir } from '../../../state/computer/folders.ts';
import type { ConfiguredAlgorithms } from '../basics/target.ts';
import { ConfigError } from './config-error.ts';
import { sshConfigSnapshotOf } from './config-files.ts';
import { SshConfigEvaluation, type RawSshSettings } from './evaluate.ts';
import { type JumpHost, parseJumpHosts } from './jumps.ts';
import {
  expandHostNameTokens,
  expandJumpHostTokens,
  expandSshConfigPath,
  expandTilde,
  expandSshTokens,
  expandUserTokens,
  type SshTokenValues,
} from './tokens.ts';
import { type SshConfigEnvironment, localSshConfigEnvironment } from './world.ts';

export interface SshSettings {
  hostName: string;
  user: string;
  port: number;
  /**
   * Key files in the order in which they are tried, absolute or relative to the current folder. null: none are
   * configured, so the default ones.
   */
  identityFiles: readonly string[] | null;
  certificateFiles: readonly string[];
  /** Socket path. `none`: use no agent. null: $SSH_AUTH_SOCK. */
  identityAgent: string | null;
  identitiesOnly: boolean;
  /** In lower case. */
  hostKeyAlias: string | null;
  userKnownHostsFiles: readonly string[];
  globalKnownHostsFiles: readonly string[];
  proxyJump: readonly JumpHost[];
  /** Shell command with expanded tokens. null: connect directly, or through `proxyJump`. */
  proxyCommand: string | null;
  /** `proxyCommand` without the destination to which it forwards. */
  proxyGateway: string;
  /** null: not configured, or unlimited. */
  connectTimeoutS: number | null;
  /** null: not configured. */
  serverAliveIntervalS: number | null;
  serverAliveCountMax: number;
  algorithms: ConfiguredAlgorithms;
  /** null: not configured. */
  requiredRsaSize: number | null;
  addressFamily: 4 | 6 | null;
  bindAddress: string | null;
  methods: { publicKey: boolean; keyboardInteractive: boolean; password: boolean };
  /** A smart card, whose keys only OpenSSH can use. null: none. */
  pkcs11Provider: string | null;
  /** Files with revoked host keys. */
  revokedHostKeysFiles: readonly string[];
  /** RefuseConnection: why logins are forbidden. null: they are allowed. */
  refusal: string | null;
  /** Match lines with criteria that Synod does not know, such as "file line 3: Match tomorrow". They might apply. */
  unknownCriteria: readonly string[];
  /** Lines for this host with a keyword that ssh does not know, each with file and line. */
  unknownKeywords: readonly string[];
}

/** Values from the operator. They take precedence over the files, like ssh's options. */
export interface SshOverrides {
  hostName?: string | undefined;
  user?: string | undefined;
  port?: number | undefined;
  /** Like ssh's -J. */
  proxyJump?: string | undefined;
}

/** Throws ConfigError. */
export async function resolveSshSettings(
  host: string,
  overrides: SshOverrides = {},
  computer: SshConfigEnvironment = localSshConfigEnvironment(),
): Promise<SshSettings> {
  const world = await sshConfigSnapshotOf(computer);
  const settings = overridden(overrides);
  const first = new SshConfigEvaluation({ host, settings, finalHost: null }, world);
  await first.run();
  const named = settings.get('hostname')?.[0];
  const settled = plainAddress((named === undefined ? host : expandHostNameTokens(named, host)).toLowerCase());
  const canonical = await canonicalName(settled, settings, world);
  if (first.wantsFinalPass || canonical !== null) {
    settings.set('hostname', [(canonical ?? settled).replaceAll('%', '%%')]);
    const final = new SshConfigEvaluation({ host, settings, finalHost: canonical ?? settled }, world);
    await final.run();
    for (const line of final.unknownCriteria) first.unknownCriteria.add(line);
    for (const line of final.unknownKeywords) first.unknownKeywords.add(line);
  }
  const names = { host, hostName: canonical ?? settled, user: overrides.user };
  return {
    ...settingsFrom(settings, names, world),
    unknownCriteria: [...first.unknownCriteria],
    unknownKeywords: [...first.unknownKeywords],
  };
}

/** Normalizes an IPv4 address, as ssh does. The system reads 010.0.0.1 as 8.0.0.1, so known_hosts lists 8.0.0.1. */
function plainAddress(host: string): string {
  if (!/^[\d.]+$/.test(host) || !URL.canParse(`http://${host}`)) return host;
  return new URL(`http://${host}`).hostname;
}

function overridden(overrides: SshOverrides): RawSshSettings {
  const settings: RawSshSettings = new Map();
  const { hostName, user, port, proxyJump } = overrides;
  // This is an address, not a pattern. So its percent signs (from an IPv6 zone) must be kept.
  if (hostName !== undefined) settings.set('hostname', [hostName.replaceAll('%', '%%')]);
  if (user !== undefined) settings.set('user', [user]);
  if (port !== undefined) settings.set('port', [String(port)]);
  if (proxyJump !== undefined) settings.set('proxyjump', [proxyJump]);
  // "No jump hosts" means a direct connection. So a configured ProxyCommand must not apply either.
  if (proxyJump === 'none') settings.set('proxycommand', ['none']);
  return settings;
}

/** CanonicalizeHostname: the name in the first domain in which it exists. null: not configured, or not found. */
async function canonicalName(
  host: string,
  settings: RawSshSettings,
  world: SshConfigEnvironment,
): Promise<string | null> {
  const configured = settings.get('canonicalizehostname')?.[0]?.toLowerCase() ?? 'no';
  const isProxied = settings.has('proxyjump') || settings.has('proxycommand');
  if (configured !== 'always' && (configured !== 'yes' || isProxied)) return null;
  const maxDots = Number(settings.get('canonicalizemaxdots')?.[0] ?? 1);
  if (host.includes(':') || host.split('.').length - 1 > maxDots) return host;
  for (const domain of settings.get('canonicaldomains') ?? [])
    if (await world.resolves(`${host}.${domain}`)) return `${host}.${domain}`;
  if (!isYes(settings.get('canonicalizefallbacklocal')?.[0] ?? 'yes'))
    throw new ConfigError(`${host} is in none of the CanonicalDomains, and CanonicalizeFallbackLocal is off`);
  return host;
}

interface Names {
  host: string;
  hostName: string;
  /** As given by the operator. undefined: as configured. */
  user: string | undefined;
}

function settingsFrom(
  raw: RawSshSettings,
  names: Names,
  world: SshConfigEnvironment,
): Omit<SshSettings, `unknown${string}`> {
  const first = (name: string): string | null => raw.get(name)?.[0] ?? null;
  const port = portNumber(first('port') ?? '22');
  const alias = first('hostkeyalias')?.toLowerCase() ?? null;
  const jumps = parseJumpHosts(first('proxyjump') ?? 'none');
  const known = { hostName: names.hostName, originalHost: names.host, hostKeyAlias: alias, port };
  const before = { ...known, user: '', jumpHost: jumps.at(-1)?.host ?? '' };
  const configured = first('user');
  const user = names.user ?? (configured === null ? world.localUser : expandUserTokens(configured, before, world));
  const tokens = { ...before, user };
  const proxyJump = jumps.map((jump) => expandJumpHostTokens(jump, tokens));
  const path = (value: string): string => expandSshConfigPath(value, tokens, world);
  const listed = (name: string): string[] | null => {
    const files = raw.get(name)?.filter((file) => file.toLowerCase() !== 'none');
    return files?.map(path) ?? null;
  };
  const rsaSize = first('requiredrsasize');
  const time = (name: string): number | null => seconds(name, first(name));
  return {
    hostName: names.hostName,
    user,
    port,
    identityFiles: listed('identityfile'),
    certificateFiles: listed('certificatefile') ?? [],
    identityAgent: agentSocket(first('identityagent'), tokens, world),
    identitiesOnly: isYes(first('identitiesonly') ?? 'no'),
    hostKeyAlias: alias,
    userKnownHostsFiles:
      listed('userknownhostsfile') ?? ['known_hosts', 'known_hosts2'].map((name) => `${world.home}/.ssh/${name}`),
    globalKnownHostsFiles: globalFiles(raw, world),
    proxyJump,
    proxyCommand: proxyCommand(first('proxycommand'), tokens, world),
    proxyGateway: expandSshTokens(first('proxycommand')?.replace(FORWARDED_TO, '') ?? '', tokens, world),
    // 0 means no limit, which is also ssh's default.
    connectTimeoutS: time('connecttimeout') || null,
    serverAliveIntervalS: time('serveraliveinterval'),
    serverAliveCountMax: wholeNumber('ServerAliveCountMax', first('serveralivecountmax') ?? '3', {
      min: 0,
      max: 2 ** 31,
    }),
    algorithms: {
      KexAlgorithms: raw.get('kexalgorithms')?.[0],
      Ciphers: raw.get('ciphers')?.[0],
      MACs: raw.get('macs')?.[0],
      HostKeyAlgorithms: raw.get('hostkeyalgorithms')?.[0],
      PubkeyAcceptedAlgorithms: raw.get('pubkeyacceptedalgorithms')?.[0],
    },
    requiredRsaSize: rsaSize === null ? null : wholeNumber('RequiredRSASize', rsaSize, { min: 0, max: 2 ** 31 }),
    addressFamily: addressFamily(first('addressfamily')),
    bindAddress: first('bindaddress'),
    methods: {
      publicKey: first('pubkeyauthentication')?.toLowerCase() !== 'no' && first('pubkeyauthentication') !== 'false',
      keyboardInteractive: isYes(first('kbdinteractiveauthentication') ?? 'yes'),
      password: isYes(first('passwordauthentication') ?? 'yes'),
    },
    pkcs11Provider: first('pkcs11provider')?.toLowerCase() === 'none' ? null : first('pkcs11provider'),
    revokedHostKeysFiles: listed('revokedhostkeys') ?? [],
    refusal: first('refuseconnection'),
  };
}

/** Only `~` is expanded in these paths. */
function globalFiles(raw: RawSshSettings, world: SshConfigEnvironment): string[] {
  const usual = ['ssh_known_hosts', 'ssh_known_hosts2'].map((name) => join(systemSshDir(), name));
  const files = raw.get('globalknownhostsfile') ?? usual;
  return files.filter((file) => file.toLowerCase() !== 'none').map((file) => expandTilde(file, world));
}

/** As in `ssh -W %h:%p gate` and `ssh gate nc %h %p`. */
const FORWARDED_TO = /(?<=[\s'"W])\[?%h\]?[: ]%p/;

function proxyCommand(value: string | null, tokens: SshTokenValues, world: SshConfigEnvironment): string | null {
  if (value === null || value.toLowerCase() === 'none') return null;
  return expandSshTokens(value, tokens, world);
}

function agentSocket(value: string | null, tokens: SshTokenValues, world: SshConfigEnvironment): string | null {
  if (value === null || value === 'SSH_AUTH_SOCK') return null;
  const variable = /^\$([A-Za-z_][A-Za-z0-9_]*)$/.exec(value)?.[1];
  if (variable !== undefined) return world.environment[variable] ?? 'none';
  return value.toLowerCase() === 'none' ? 'none' : expandSshConfigPath(value, tokens, world);
}

function addressFamily(value: string | null): 4 | 6 | null {
  return value?.toLowerCase() === 'inet' ? 4 : value?.toLowerCase() === 'inet6' ? 6 : null;
}

function isYes(value: string): boolean {
  return ['yes', 'true'].includes(value.toLowerCase());
}

/** Parses a port. ssh accepts any name from /etc/services, but only "ssh" is used in practice. */
function portNumber(value: string): number {
  return value === 'ssh' ? 22 : wholeNumber('Port', value, { min: 1, max: 65_535 });
}

function wholeNumber(name: string, value: string, range: { min: number; max: number }): number {
  const number = /^\d+$/.test(value) ? Number(value) : Number.NaN;
  if (number >= range.min && number <= range.max) return number;
  throw new ConfigError(`${name} "${value}" is not a number from ${range.min} to ${range.max}`);
}

/** Format of sshd_config(5), "TIME FORMATS": "90", "1m30s". */
function seconds(name: string, value: string | null): number | null {
  if (value === null || value.toLowerCase() === 'none') return null;
  if (!/^(\d+[smhdw]?)+$/i.test(value))
    throw new ConfigError(`${name} "${value}" is not a duration such as 30 or 1m30s`);
  const unitSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400, w: 604_800 };
  const parts = [...value.toLowerCase().matchAll(/(\d+)([smhdw]?)/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * (unitSeconds[unit || 's'] ?? 1), 0);
}

/**
 * Creates the configuration for one connection of OpenSSH's client. Synod's mandatory settings come first, because
 * the first value of an option counts. Then come the operator's files.
 * Pure. Contains no secrets.
 */
import { SshError } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { knownHostsPathsOf } from '../ssh2/connect.ts';

export interface OpenSshConfigOptions {
  /** Synod's known_hosts file and the default ones. */
  knownHostsPaths: readonly string[];
  connectTimeoutMs: number;
  keepaliveIntervalMs: number;
}

/** Mandatory settings: no forwarding of agent, display or ports, no local commands, and no unknown host keys. */
const INSISTED = [
  'StrictHostKeyChecking yes',
  'NoHostAuthenticationForLocalhost no',
  'VerifyHostKeyDNS no',
  'UpdateHostKeys no',
  'CheckHostIP no',
  'HashKnownHosts no',
  'GlobalKnownHostsFile /dev/null',
  'ForwardAgent no',
  'ForwardX11 no',
  'ClearAllForwardings yes',
  'Tunnel no',
  'PermitLocalCommand no',
  'RemoteCommand none',
  'RequestTTY no',
  'EscapeChar none',
  'ControlMaster no',
  'ControlPath none',
  'ControlPersist no',
  'AddKeysToAgent no',
  'BatchMode no',
  'VisualHostKey no',
  'LogLevel INFO',
];

/** Throws SshError `badConfiguration` if a value cannot be written in ssh_config. */
export function openSshConfigText(target: SshTarget, parts: OpenSshConfigOptions): string {
  const { connectTimeoutMs, keepaliveIntervalMs } = parts;
  const lines = [
    ...INSISTED,
    `ConnectTimeout ${inSeconds(target.connectTimeoutMs ?? connectTimeoutMs)}`,
    `ServerAliveInterval ${inSeconds(target.keepaliveIntervalMs ?? keepaliveIntervalMs)}`,
    `ServerAliveCountMax ${target.keepaliveCountMax ?? 3}`,
    ...hostBlock(target, parts.knownHostsPaths),
    // Ends the host's block, so that the operator's files also apply to its final name.
    'Host *',
    ...(target.openSsh?.configPaths ?? []).map((path) => `Include ${quoted(path, target)}`),
  ];
  return `${lines.join('\n')}\n`;
}

/** The host's name for the client. Throws SshError `badConfiguration`. */
export function openSshAliasOf(target: SshTarget): string {
  const alias = target.openSsh?.alias ?? target.address;
  if (/^[A-Za-z0-9_.:%][A-Za-z0-9_.:%-]*$/.test(alias)) return alias;
  throw unwritable(target, alias);
}

function hostBlock(target: SshTarget, usualKnownHosts: readonly string[]): string[] {
  const knownHosts = knownHostsPathsOf(target, usualKnownHosts).map((path) => tokenless(path, target));
  return [
    `Host ${openSshAliasOf(target)}`,
    ` HostName ${tokenless(target.address, target)}`,
    ` Port ${target.port}`,
    ` User ${quoted(target.user, target)}`,
    ` UserKnownHostsFile ${knownHosts.join(' ') || '/dev/null'}`,
    ...(target.hostKeyAlias === undefined ? [] : [` HostKeyAlias ${quoted(target.hostKeyAlias, target)}`]),
    ...proxyLines(target),
    ...loginLines(target),
  ];
}

/** A ProxyCommand is already in the operator's files. */
function proxyLines(target: SshTarget): string[] {
  const { via } = target;
  if (via?.kind === 'command') return [];
  // Both are needed, because not all versions let one override the other.
  if (via === undefined) return [' ProxyJump none', ' ProxyCommand none'];
  // The client's stdin and stdout are a stream through the jump host's shared connection.
  return [' ProxyCommand -', ' ProxyUseFdpass no', ' ProxyJump none'];
}

function loginLines(target: SshTarget): string[] {
  const auth = target.openSsh?.auth ?? { kind: 'default' };
  switch (auth.kind) {
    case 'key':
      return [
        ' IdentitiesOnly yes',
        ` IdentityFile ${tokenless(auth.path, target)}`,
        ' PreferredAuthentications publickey',
      ];
    case 'agent':
      return [' PreferredAuthentications publickey'];
    case 'password':
      return [' PubkeyAuthentication no', ' PreferredAuthentications password,keyboard-interactive'];
    case 'default':
      return [];
  }
}

function inSeconds(ms: number): number {
  return Math.max(1, Math.ceil(ms / 1000));
}

/** For options in which ssh expands tokens. */
function tokenless(value: string, target: SshTarget): string {
  return quoted(value.replaceAll('%', '%%'), target);
}

function quoted(value: string, target: SshTarget): string {
  if (value === '' || /["\\\p{Cc}]|\$\{/u.test(value)) throw unwritable(target, value);
  return `"${value}"`;
}

function unwritable(target: SshTarget, value: string): SshError {
  return new SshError({
    kind: 'badConfiguration',
    host: hostLabel(target),
    problem: `${JSON.stringify(value)} cannot be passed to the system's ssh`,
    nextStep:
      'Use a name that contains only letters, digits, ".", "-" and "_", or connect to this host with the builtin transport.',
  });
}

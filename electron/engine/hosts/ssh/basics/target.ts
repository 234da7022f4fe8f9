/** Where and how to log in. Does not contain secrets: callbacks ask for them when the host needs them. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Returns a secret, or throws if there is none. `wasWrong`: the previous secret was wrong. */
export type SecretCallback = (wasWrong: boolean) => Promise<string>;

/** Questions of a host during the login, for example for a one-time code or a new password. */
export interface LoginQuestions {
  title: string;
  instructions: string;
  prompts: readonly { text: string; echo: boolean }[];
}

export type SshAuth =
  /** `path`: a private key file. `passphrase` is only called if the key is encrypted. */
  | { kind: 'key'; path: string; passphrase?: SecretCallback | undefined }
  /** `socket`: default $SSH_AUTH_SOCK. `first`: key files whose keys are offered first. `only`: offer no other keys. */
  | { kind: 'agent'; socket?: string | undefined; first?: readonly string[] | undefined; only?: boolean | undefined }
  | { kind: 'password'; password: SecretCallback }
  /** One answer per prompt. null: nobody answers. */
  | { kind: 'interactive'; answer: (questions: LoginQuestions) => Promise<readonly string[] | null> };

/** How to connect: with Synod's own SSH, or with the system's OpenSSH client. */
export type SshTransport = 'builtin' | 'openssh';

/** The operator's choice. `default`: like ssh. */
export type AuthChoice = { kind: 'default' } | { kind: 'key'; path: string } | { kind: 'agent' } | { kind: 'password' };

/** Sources of secrets for a login. `login`: "user@address:port", with the jump hosts if there are any. */
export interface LoginSecrets {
  passphrase: (keyPath: string) => SecretCallback;
  password: (login: string) => SecretCallback;
  answer: (login: string) => (questions: LoginQuestions) => Promise<readonly string[] | null>;
}

/** Settings for the system's OpenSSH client (`openssh/`). */
export interface OpenSshLogin {
  /** Name of the host in the client's configuration. */
  alias: string;
  /** The client's configuration files, in the order in which they are read. */
  configPaths: readonly string[];
  auth: AuthChoice;
  secrets: LoginSecrets;
}

/** How to reach a host indirectly. `gateway`: the same for all hosts whose commands make the same login. */
export type SshProxy = { kind: 'jump'; hop: SshTarget } | { kind: 'command'; command: string; gateway: string };

export type AlgorithmSetting = 'KexAlgorithms' | 'Ciphers' | 'MACs' | 'HostKeyAlgorithms' | 'PubkeyAcceptedAlgorithms';
/** In the syntax of ssh_config (`algorithm-list.ts`). */
export type ConfiguredAlgorithms = { readonly [Setting in AlgorithmSetting]?: string | undefined };

export interface SshTarget {
  /** Name of the host, used in errors. */
  name?: string | undefined;
  /** Name or IP address, without port. */
  address: string;
  port: number;
  user: string;
  /** Login methods in the order in which they are tried. */
  auth: readonly SshAuth[];
  via?: SshProxy | undefined;
  /** The only known_hosts file for this host, if set. The lab's hosts have their own. */
  knownHostsPath?: string | undefined;
  /** Read after Synod's own file, instead of the default files of user and system. */
  knownHostsPaths?: readonly string[] | undefined;
  /** Lists of revoked host keys (`revoked-keys.ts`). */
  revokedKeysPaths?: readonly string[] | undefined;
  /** Name for its host key in known_hosts. */
  hostKeyAlias?: string | undefined;
  algorithms?: ConfiguredAlgorithms | undefined;
  /** RequiredRSASize, for host keys and logins. */
  minRsaBits?: number | undefined;
  /** Overrides the pool's timeout. */
  connectTimeoutMs?: number | undefined;
  keepaliveIntervalMs?: number | undefined;
  keepaliveCountMax?: number | undefined;
  addressFamily?: 4 | 6 | undefined;
  localAddress?: string | undefined;
  /** If set, the host and its jump hosts are reached with the system's OpenSSH client. */
  openSsh?: OpenSshLogin | undefined;
  /** Configured login methods that only OpenSSH supports, as text. */
  onlyOpenSsh?: string | undefined;
  /** Why the SSH configuration forbids logging in. Absent: it does not. */
  refusal?: string | undefined;
  /** Parts of the SSH configuration that Synod ignored. The login may need them. */
  passedOver?: readonly string[] | undefined;
  /** Lines of the configuration that were ignored, because ssh does not know their keyword. */
  unknownKeywords?: readonly string[] | undefined;
}

/** "user@address:port" */
export function sshTargetLabel(target: SshTarget): string {
  const address = target.address.includes(':') ? `[${target.address}]` : target.address;
  return `${target.user}@${address}:${target.port}`;
}

/**
 * Identifies a connection in the pool. Contains the jump hosts, because two hosts behind different ones may have the
 * same address.
 */
export function sshPoolKey(target: SshTarget): string {
  const { via } = target;
  if (via === undefined) return sshTargetLabel(target);
  return `${sshTargetLabel(target)} via ${via.kind === 'jump' ? sshPoolKey(via.hop) : via.command}`;
}

/** "name (user@address:port)", or only the address if it has no name. Used in errors. */
export function hostLabel(target: SshTarget): string {
  return target.name === undefined ? sshTargetLabel(target) : `${target.name} (${sshTargetLabel(target)})`;
}

const DEFAULT_KEYS = ['id_rsa', 'id_ecdsa', 'id_ed25519'];

/** The user's default key files, if they exist. */
export function defaultKeyFiles(home: string = homedir()): string[] {
  return DEFAULT_KEYS.map((name) => join(home, '.ssh', name)).filter((path) => existsSync(path));
}

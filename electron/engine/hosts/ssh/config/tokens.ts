/** Expands tokens, variables and `~` in ssh_config (ssh_config(5), "TOKENS" and "ENVIRONMENT VARIABLES"). Pure. */
import { createHash } from 'node:crypto';
import { ConfigError } from './config-error.ts';
import type { JumpHost } from './jumps.ts';
import type { SshConfigEnvironment } from './world.ts';

/** Values of the tokens for one host. */
export interface SshTokenValues {
  /** `%h` */
  hostName: string;
  /** `%n` */
  originalHost: string;
  /** `%k`. null: same as the original host. */
  hostKeyAlias: string | null;
  /** `%p` */
  port: number;
  /** `%r` */
  user: string;
  /** `%j` */
  jumpHost: string;
}

type Person = Pick<SshConfigEnvironment, 'home' | 'localUser' | 'uid' | 'localHostname' | 'environment' | 'homeOf'>;

/** Throws ConfigError for an unknown token. */
export function expandSshTokens(value: string, tokens: SshTokenValues, person: Person): string {
  return replaceTokens(value, meaningsOf(tokens, person));
}

function meaningsOf(tokens: SshTokenValues, person: Person): Readonly<Record<string, string>> {
  const { hostName, originalHost, port, user, jumpHost } = tokens;
  const hash = createHash('sha1').update(`${person.localHostname}${hostName}${port}${user}${jumpHost}`).digest('hex');
  return {
    '%': '%',
    C: hash,
    L: person.localHostname.split('.')[0] ?? '',
    d: person.home,
    h: hostName,
    i: String(person.uid),
    j: jumpHost,
    k: tokens.hostKeyAlias ?? originalHost,
    l: person.localHostname,
    n: originalHost,
    p: String(port),
    r: user,
    u: person.localUser,
  };
}

/** For User: all tokens except those that contain the user, and variables. */
export function expandUserTokens(value: string, tokens: SshTokenValues, person: Person): string {
  const { C: _hash, r: _user, ...meanings } = meaningsOf(tokens, person);
  return expandVariables(replaceTokens(value, meanings), person);
}

/** For ProxyJump: `%h`, `%n`, `%p` and `%r` of the host behind it, and `%%`. */
export function expandJumpHostTokens(jump: JumpHost, tokens: SshTokenValues): JumpHost {
  const { hostName, originalHost, port, user } = tokens;
  const meanings = { '%': '%', h: hostName, n: originalHost, p: String(port), r: user };
  const expand = (text: string): string => replaceTokens(text, meanings);
  return { ...jump, host: expand(jump.host), user: jump.user === null ? null : expand(jump.user) };
}

/** For HostName: only `%h` (the requested name) and `%%`. */
export function expandHostNameTokens(value: string, originalHost: string): string {
  return replaceTokens(value, { h: originalHost, '%': '%' });
}

/** Expands tokens, `${VARIABLE}` and a leading `~`. Throws ConfigError, also if a variable is not set. */
export function expandSshConfigPath(value: string, tokens: SshTokenValues, person: Person): string {
  return expandVariables(expandSshTokens(expandTilde(value, person), tokens, person), person);
}

function expandVariables(value: string, person: Person): string {
  return value.replace(/\$\{([^}]*)\}/g, (_all, name: string) => {
    const known = person.environment[name];
    if (known === undefined) throw new ConfigError(`"${value}" names the variable ${name}, which is not set`);
    return known;
  });
}

/** Expands `~` and `~name`, also before a backslash. For an unknown user, leaves the text unchanged. */
export function expandTilde(value: string, person: Pick<Person, 'home' | 'homeOf'>): string {
  return value.replace(/^~([^/\\]*)/, (all, name: string) =>
    name === '' ? person.home : (person.homeOf(name) ?? all),
  );
}

function replaceTokens(value: string, meanings: Readonly<Record<string, string>>): string {
  return value.replace(/%(.?)/g, (_all, letter: string) => {
    const meaning = meanings[letter];
    if (meaning === undefined)
      throw new ConfigError(`"${value}" contains the token %${letter}, which is not valid here`);
    return meaning;
  });
}

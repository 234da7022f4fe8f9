/**
 * Connects to a host with Synod's own SSH: opens a TCP connection or uses the given stream, verifies the host key and
 * logs in.
 */
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import ssh2, { type Algorithms, type AnyAuthMethod, type AuthenticationType } from 'ssh2';
import { startConnectTimeout } from '../../../../../cluster-node/shared/basics/name-lookup.ts';
import type { ProgressTimeout } from '../../../../../cluster-node/shared/basics/progress-timeout.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import { names } from '../../../state/computer/names.ts';
import { type Advice, advice, asNextStep } from '../../../state/failures/pure/advice.ts';
import { adviceOnRefusedKeys, NO_AGENT_ADVICE } from '../basics/key-types.ts';
import { type KnownHostLine, type OfferedHostKey, offeredHostKey } from '../basics/known-hosts.ts';
import type { SshLink } from '../basics/link.ts';
import { SshError } from '../basics/ssh-error.ts';
import { hostLabel, type SshTarget } from '../basics/target.ts';
import { hostKeyError } from '../keys/host-key-errors.ts';
import { readKnownHosts } from '../keys/host-keys.ts';
import { loginAlgorithms, whyKeyIsTooShort } from '../keys/key-algorithms.ts';
import { assertKeyFile, needsOpenSshAdvice, unsupportedKeyAdvice } from '../keys/key-file.ts';
import {
  judgeOfferedKey,
  type HostKeyRevocationList,
  readHostKeyRevocationLists,
  type OfferedKeyJudgement,
} from '../keys/revoked-keys.ts';
import { noCommonAlgorithmError, offeredAlgorithms } from './algorithms.ts';
import { Ssh2Login } from './login.ts';
import { limitLoginAlgorithms, ssh2Link } from './ssh2-link.ts';

export interface SshConnectOptions {
  /** known_hosts files, unless the target has its own. */
  knownHostsPaths: readonly string[];
  /** For each of TCP connection, key exchange and login. Does not include waiting for the operator. */
  connectTimeoutMs: number;
  /** After three intervals without an answer, the host counts as lost. */
  keepaliveIntervalMs: number;
  /** Stream to the host, if the target has a `via`. */
  stream?: Duplex | undefined;
  signal?: AbortSignal | undefined;
}

/** Throws an SshError that names the failed step. */
export async function connectSsh2(target: SshTarget, options: SshConnectOptions): Promise<SshLink> {
  await assertKeyFile(target);
  const knownHosts = await readKnownHosts(knownHostsPathsOf(target, options.knownHostsPaths));
  const revokedKeys = await readHostKeyRevocationLists(target.revokedKeysPaths ?? [], hostLabel(target));
  const algorithms = offeredAlgorithms(target, knownHosts);
  if (options.signal?.aborted === true) throw abortedBeforeConnect(target);
  return await new Promise<SshLink>((resolve, reject) => {
    new Attempt({ target, options, algorithms, knownHosts, revokedKeys, resolve, reject }).start();
  });
}

/** Only the target's own file, if it has one. Otherwise Synod's (the first of `usual`), then the configured ones. */
export function knownHostsPathsOf(target: SshTarget, usual: readonly string[]): readonly string[] {
  if (target.knownHostsPath !== undefined) return [target.knownHostsPath];
  return target.knownHostsPaths === undefined ? usual : [...usual.slice(0, 1), ...target.knownHostsPaths];
}

function socketTo({ address: host, port, addressFamily: family, localAddress }: SshTarget): Duplex {
  return connect({ host, port, family, localAddress, lookup: names.lookup }).setMaxListeners(0);
}

interface AttemptDeps {
  target: SshTarget;
  options: SshConnectOptions;
  algorithms: Algorithms;
  knownHosts: readonly KnownHostLine[];
  revokedKeys: readonly HostKeyRevocationList[];
  resolve: (link: SshLink) => void;
  reject: (error: SshError) => void;
}

class Attempt {
  readonly #deps: AttemptDeps;
  readonly #client = new ssh2.Client();
  readonly #login: Ssh2Login;
  #judgement: OfferedKeyJudgement | null = null;
  #whyTooShort: string | null = null;
  #offered: OfferedHostKey | undefined;
  #stage: 'reaching' | 'greeting' | 'loggingIn' = 'reaching';
  #patience: ProgressTimeout | undefined;
  #loginAlgorithms: readonly string[] | null = null;
  #settled = false;
  readonly #onAbort = (): void => this.#fail(abortedBeforeConnect(this.#deps.target));

  constructor(deps: AttemptDeps) {
    this.#deps = deps;
    this.#login = new Ssh2Login(deps.target, {
      waitingForSecret: (waiting) => (waiting ? this.#patience?.stop() : this.#startTimer()),
    });
  }

  start(): void {
    const { target, options, algorithms } = this.#deps;
    const client = this.#client;
    options.signal?.addEventListener('abort', this.#onAbort, { once: true });
    client.on('connect', () => {
      // ssh2 does not turn off Nagle's algorithm, which would delay small requests until the other side acknowledges
      // earlier data.
      client.setNoDelay(true);
      this.#stage = 'greeting';
    });
    client.on('handshake', () => (this.#stage = 'loggingIn'));
    client.once('handshake', () =>
      limitLoginAlgorithms(client, loginAlgorithms(target), (all) => (this.#loginAlgorithms = all)),
    );
    const progress = () => this.#patience?.progress();
    client.once('connect', progress).once('handshake', progress);
    client.on('ready', () => this.#succeed());
    client.on('error', (error) => this.#onError(error));
    client.on('close', () => this.#fail(this.#errorFrom(new Error('the host closed the connection'))));
    const sock = options.stream ?? socketTo(target);
    this.#startTimer(sock);
    if (options.stream !== undefined) this.#stage = 'greeting';
    // The ProxyCommand may have exited while this attempt waited for a connection slot. Its stream then emits no more
    // events.
    if (options.stream?.destroyed === true) {
      this.#fail(this.#errorFrom(options.stream.errored ?? new Error('the tunnel to the host has closed')));
      return;
    }
    client.connect({
      sock,
      username: target.user,
      readyTimeout: 0,
      keepaliveInterval: target.keepaliveIntervalMs ?? options.keepaliveIntervalMs,
      keepaliveCountMax: target.keepaliveCountMax ?? 3,
      algorithms,
      hostVerifier: (key: Buffer) => this.#verify(key),
      authHandler: (allowed, _partial, next) =>
        void this.#offerLogin(allowed, next as (method: AnyAuthMethod | false) => void),
    });
  }

  async #offerLogin(
    allowed: readonly AuthenticationType[] | null,
    next: (method: AnyAuthMethod | false) => void,
  ): Promise<void> {
    next(await this.#login.next(allowed));
  }

  #verify(key: Buffer): boolean {
    this.#whyTooShort = tryOrNull(() => whyKeyIsTooShort(key, this.#deps.target));
    this.#offered = offeredHostKey(key, this.#deps.target);
    const { knownHosts: known, revokedKeys: revoked } = this.#deps;
    this.#judgement = judgeOfferedKey(this.#offered, { known, revoked });
    return this.#judgement.verdict === 'known' && this.#whyTooShort === null;
  }

  #onError(error: Error & { level?: string; code?: string }): void {
    // A dead agent or an unusable key is only one failed login method. ssh2 continues with the next one.
    const goesOn = error.level === 'agent' || (error.level === 'client-authentication' && !this.#login.exhausted);
    if (goesOn) this.#login.tried.push(`${error.level === 'agent' ? 'SSH agent' : 'key'}: ${error.message}`);
    else this.#fail(this.#errorFrom(error));
  }

  #startTimer(connecting: Duplex | null = null): void {
    this.#patience?.stop();
    const timeoutMs = this.#deps.target.connectTimeoutMs ?? this.#deps.options.connectTimeoutMs;
    this.#patience = startConnectTimeout(connecting, timeoutMs, () => this.#fail(this.#timeoutError(timeoutMs)));
  }

  #succeed(): void {
    if (!this.#settle()) return;
    const client = this.#client;
    // Replaces all listeners at once, because an 'error' event without a listener ends the process.
    client.removeAllListeners();
    this.#deps.resolve(ssh2Link(client, hostLabel(this.#deps.target)));
  }

  #fail(error: SshError): void {
    if (!this.#settle()) return;
    this.#client.removeAllListeners();
    // Later errors of an abandoned connection are ignored, but an 'error' event needs a listener.
    this.#client.on('error', () => {});
    this.#client.destroy();
    this.#deps.reject(error);
  }

  #settle(): boolean {
    if (this.#settled) return false;
    this.#settled = true;
    this.#patience?.stop();
    this.#deps.options.signal?.removeEventListener('abort', this.#onAbort);
    return true;
  }

  #timeoutError(timeoutMs: number): SshError {
    const reached = this.#stage !== 'reaching';
    return new SshError({
      kind: 'timeout',
      host: hostLabel(this.#deps.target),
      problem: reached
        ? `accepted the connection but did not finish the SSH handshake within ${timeoutMs} ms`
        : `no response within ${timeoutMs} ms`,
      nextStep: reached
        ? 'The host may be frozen or overloaded. Check its console, then try again.'
        : 'Check the address, that the host is up, and that no firewall blocks the port; then try again.',
    });
  }

  #errorFrom(cause: Error & { code?: string }): SshError {
    if (cause instanceof SshError) return cause;
    if (this.#whyTooShort !== null) return shortHostKeyError(this.#deps.target, this.#whyTooShort);
    const [judgement, offered] = [this.#judgement, this.#offered];
    if (judgement !== null && offered !== undefined && judgement.verdict !== 'known')
      return hostKeyError({ ...this.#deps, offered, judgement });
    const host = hostLabel(this.#deps.target);
    if (this.#stage === 'loggingIn') return this.#loginError(cause);
    if (this.#stage === 'reaching') return reachError(host, cause);
    if (/lost before handshake/.test(cause.message)) return new SshError({ ...SSH_REJECTED_FAILURE, host, cause });
    const unshared = noCommonAlgorithmError(this.#deps.target, cause);
    if (unshared !== null) return unshared;
    return new SshError({
      kind: 'protocol',
      host,
      problem: `the SSH handshake failed: ${cause.message}`,
      nextStep:
        'Check that an SSH server listens on this port and that it shares algorithms with Synod (ssh -v shows them).',
      cause,
    });
  }

  #loginError(cause: Error): SshError {
    const locked = this.#login.lockedKey;
    if (locked !== null) return passphraseNeededError(this.#deps.target, locked);
    if (/Too many authentication failures/i.test(cause.message)) return tooManyKeysError(this.#deps.target, cause);
    const tried = this.#login.tried.join('; ');
    return new SshError({
      kind: 'authFailed',
      host: hostLabel(this.#deps.target),
      problem: `the host refused the login of "${this.#deps.target.user}" (${tried === '' ? cause.message : tried})`,
      ...asNextStep(this.#loginAdvice()),
      cause,
    });
  }

  #loginAdvice(): Advice {
    const { target } = this.#deps;
    const { unsupportedKey, hadPassword, hasExcludedKey, keyTypes } = this.#login;
    if (target.onlyOpenSsh !== undefined)
      return needsOpenSshAdvice(target, `${target.onlyOpenSsh}, which is configured for this host`);
    if (unsupportedKey !== null) return unsupportedKeyAdvice(target, unsupportedKey);
    if (hasExcludedKey && keyTypes.length === 0)
      return advice('Specify a key that the SSH configuration of this computer allows.', {
        kind: 'changeKeyFile',
        host: target.name,
      });
    if (this.#login.lacksAgent && !hadPassword && keyTypes.length === 0) return NO_AGENT_ADVICE;
    const text = hadPassword ? WRONG_PASSWORD_ADVICE : adviceOnRefusedKeys(keyTypes, this.#loginAlgorithms);
    return advice(text, { kind: 'changeUser', host: target.name });
  }
}

/** Advice after a wrong password. */
export const WRONG_PASSWORD_ADVICE =
  'Check the user name and the password, then enter the password again, or log in with a key that the host knows.';

/** The host counts all offered keys, and ended the login before the right one was offered. */
export function tooManyKeysError(target: SshTarget, cause: Error): SshError {
  return new SshError({
    kind: 'authFailed',
    host: hostLabel(target),
    problem: 'the host aborted the login: too many keys were offered to it',
    nextStep:
      'Specify a single key for this host: set IdentityFile and "IdentitiesOnly yes" in the SSH configuration, or choose a key file in Synod.',
    cause,
  });
}

/**
 * Since version 9.8, OpenSSH refuses addresses with several failed logins for a while (PerSourcePenalties). All
 * versions do it if there are too many simultaneous logins.
 */
export const SSH_REJECTED_FAILURE = {
  kind: 'protocol',
  problem: 'the host closed the connection before the SSH handshake',
  nextStep:
    'Wait a minute and try again: the host may be starting, busy, or rejecting this computer after failed logins. Otherwise, check that an SSH server listens on this port.',
} as const;

export function passphraseNeededError(target: SshTarget, locked: { path: string; wasWrong: boolean }): SshError {
  const { path, wasWrong } = locked;
  return new SshError({
    kind: 'passphraseNeeded',
    host: hostLabel(target),
    problem: wasWrong
      ? `the passphrase does not decrypt the key ${path}`
      : `the key ${path} on this computer is encrypted, and its passphrase was not provided`,
    nextStep: `Enter the passphrase for ${path}. It is not saved to disk.`,
  });
}

function shortHostKeyError(target: SshTarget, why: string): SshError {
  return new SshError({
    kind: 'badConfiguration',
    host: hostLabel(target),
    problem: `the SSH configuration of this computer forbids its RSA host key: ${why}`,
    nextStep: 'Give the host a longer key or a key of another type.',
  });
}

function reachError(host: string, cause: Error & { code?: string }): SshError {
  const refused = cause.code === 'ECONNREFUSED';
  const unnamed = cause.code === 'ENOTFOUND' || cause.code === 'EAI_AGAIN';
  return new SshError({
    kind: refused ? 'refused' : 'unreachable',
    host,
    problem: refused ? 'connection refused' : unnamed ? 'no such host name' : `not reachable: ${cause.message}`,
    nextStep: refused
      ? 'Check the port, and that the SSH server is running on the host.'
      : 'Check the address and that the host is up and on the network; then try again.',
    cause,
  });
}

function abortedBeforeConnect(target: SshTarget): SshError {
  return new SshError({
    kind: 'aborted',
    host: hostLabel(target),
    problem: 'connecting was cancelled',
    nextStep: 'Nothing was run. You can try again at any time.',
  });
}

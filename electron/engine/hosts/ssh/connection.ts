/**
 * The console's connection to a host, shared by all its users. If the TCP connection is lost, the next command opens
 * a new one, after a delay that doubles with each failure. Commands are never repeated automatically: if one was cut
 * off, the caller must find out whether it was executed (`outcomeUnknown`).
 */
import type { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import pLimit, { type LimitFunction } from 'p-limit';
import { ProgressTimeout } from '../../../../cluster-node/shared/basics/progress-timeout.ts';
import { raceWithAbort } from '../../../shared/or-aborted.ts';
import { Listeners } from '../../state/basics/listeners.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { acquireConcurrencySlot } from './basics/concurrency-limit.ts';
import {
  sshAbortedError,
  isSessionShortage,
  type SshLink,
  LOGIN_SHELL,
  noSessionFreeError,
  type ChannelOpener,
  type OpenProxyStream,
  type RunningCommand,
  type TerminalSize,
  shellOpener,
  commandOpener,
} from './basics/link.ts';
import { streamAfterMarker } from './basics/own-output.ts';
import { type ShellCommand, sh } from './basics/shell-command.ts';
import { needsOperator, SshError } from './basics/ssh-error.ts';
import { hostLabel, type SshTarget, sshTargetLabel } from './basics/target.ts';
import { CommandRun, type ExecOptions, type ExecResult } from './command-run.ts';
import { createCommandCpuMeter } from './cpu-use.ts';
import { dial } from './dial.ts';
import { type HostChannel, type HostShell, hostChannel } from './host-channel.ts';
import { portForwardingError } from './ssh2/ssh2-link.ts';

export type HostConnectionState =
  | { kind: 'idle' }
  | { kind: 'connecting' }
  | { kind: 'connected'; sinceUnixMs: number }
  /** Commands wait until `retryAtUnixMs`. null: only `SshPool.connection` tries again. */
  | { kind: 'lost'; error: SshError; retryAtUnixMs: number | null };

export interface SshPoolOptions {
  /** Synod's own file and the user's. Read for each connection, so that newly trusted keys count. */
  knownHostsPaths: readonly string[];
  /** Default: 10,000. */
  connectTimeoutMs?: number | undefined;
  /** Default: 5,000. After three intervals without an answer, the host is lost. */
  keepaliveIntervalMs?: number | undefined;
  /** How long a connection may take to answer after sleep or a change of network. Default: 3,000. */
  probeTimeoutMs?: number | undefined;
  /** Node executable that answers the prompts of the system's ssh. Default: this process's executable. */
  nodePath?: string | undefined;
  /** Random numbers from 0 to 1. Default: Math.random. */
  random?: (() => number) | undefined;
}

/** Shared by all connections of a pool. */
export interface SshPoolSharedState {
  connects: LimitFunction;
  openProxy: OpenProxyStream;
  /** Aborts when the pool has ended. */
  ended: AbortSignal;
}

export interface ConnectionWaitOptions {
  signal?: AbortSignal | undefined;
}

const CONNECT_TIMEOUT_MS = 10_000;
const FIRST_BACKOFF_MS = 250;
const MAX_BACKOFF_MS = 15_000;
/** Less than sshd's MaxSessions of 10, to leave room for the agent's channel. */
const CONCURRENT_COMMANDS = 8;
const SESSION_RETRY_MS = 100;

/** Nothing was executed: long-lived channels use all sessions of the connection. */
class SessionsHeldError extends Error {
  override readonly name = 'SessionsHeldError';
}

export class HostConnection {
  /** "name (user@address:port)": names the host in errors. */
  readonly label: string;
  #target: SshTarget;
  readonly #options: SshPoolOptions;
  readonly #shared: SshPoolSharedState;
  readonly #commands = pLimit(CONCURRENT_COMMANDS);
  readonly #listeners = new Listeners<HostConnectionState>();
  /** Calls the listener after each change of the state. */
  readonly onState = this.#listeners.add;
  #state: HostConnectionState = { kind: 'idle' };
  #link: SshLink | null = null;
  #connecting: Promise<SshLink> | null = null;
  /** Failed attempts since the last success. */
  #failures = 0;
  readonly #losses = new WeakMap<SshLink, SshError>();
  #closed = new AbortController();
  #woken = Promise.withResolvers<void>();
  /** Number of long-lived channels, such as the agent's. */
  #channels = 0;
  /** A second connection for hosts that allow only one session per connection (MaxSessions 1). */
  #beside: HostConnection | null = null;

  constructor(target: SshTarget, options: SshPoolOptions, shared: SshPoolSharedState) {
    this.label = hostLabel(target);
    this.#target = target;
    this.#options = options;
    this.#shared = shared;
  }

  get state(): HostConnectionState {
    return this.#state;
  }

  /** Sets a new login or new jump hosts for the next connection. User, address and port must be the same. */
  useTarget(target: SshTarget): void {
    if (sshTargetLabel(target) !== sshTargetLabel(this.#target))
      throw new TypeError(`${sshTargetLabel(target)} is not ${this.label}`);
    this.#target = target;
    this.#beside?.useTarget(target);
  }

  /** Connects now if necessary, without waiting for the next retry. Throws SshError. */
  async connect(options: ConnectionWaitOptions = {}): Promise<void> {
    await this.#orGiveUp(this.#attempt(), options.signal);
  }

  /** Runs `command` with /bin/sh in the home folder and waits for its end. Throws SshError. */
  async exec(command: ShellCommand, options: ExecOptions = {}): Promise<ExecResult> {
    const { signal, timeoutMs, patienceMs = progressTimeoutsMs.script } = options;
    const beganAtMs = performance.now();
    const withTimeLeft = (): ExecOptions =>
      timeoutMs === undefined
        ? options
        : { ...options, timeoutMs: Math.max(1, Math.ceil(beganAtMs + timeoutMs - performance.now())) };
    const here = this.#withChannel(
      commandOpener(command),
      { signal, timeoutMs: timeoutMs ?? patienceMs },
      (link, running) =>
        new CommandRun({ host: this.label, command }, withTimeLeft()).on(running, {
          lost: () => this.#losses.get(link) ?? null,
          measureCpu: this.#cpuMeasure(running),
        }),
    );
    return await this.#orBeside(here, (beside) => beside.exec(command, withTimeLeft()));
  }

  #cpuMeasure({ stdout, closed }: RunningCommand): () => Promise<number | null> {
    return createCommandCpuMeter(stdout, (command) => {
      const ended = new AbortController();
      void closed.then(() => ended.abort());
      return this.exec(command, { timeoutMs: progressTimeoutsMs.script, signal: ended.signal });
    });
  }

  /**
   * Starts `command` with /bin/sh and returns its streams. They live as long as the connection. `timeoutMs`: timeout
   * for the start.
   */
  async channel(
    command: ShellCommand,
    options: ConnectionWaitOptions & { timeoutMs?: number } = {},
  ): Promise<HostChannel> {
    const waits = { signal: options.signal, timeoutMs: options.timeoutMs ?? progressTimeoutsMs.script };
    const here = this.#withChannel(commandOpener(command), waits, async (link, running) => {
      const kept = this.#kept(link, running, command);
      return { ...kept, stdout: streamAfterMarker(kept.stdout), measureCpu: this.#cpuMeasure(running) };
    });
    return await this.#orBeside(here, (beside) => beside.channel(command, options));
  }

  /** Starts the login's shell in a terminal. It lives as long as the connection. Throws SshError. */
  async shell(size: TerminalSize, options: ConnectionWaitOptions = {}): Promise<HostShell> {
    const waits = { signal: options.signal, timeoutMs: progressTimeoutsMs.script };
    const here = this.#withChannel(shellOpener(size), waits, async (link, running) => ({
      ...this.#kept(link, running, LOGIN_SHELL),
      resize: running.resize,
    }));
    return await this.#orBeside(here, (beside) => beside.shell(size, options));
  }

  /** Wraps a long-lived channel. */
  #kept(link: SshLink, running: RunningCommand, command: ShellCommand): HostChannel {
    const channel = hostChannel(running, { host: this.label, command, lost: () => this.#losses.get(link) ?? null });
    this.#channels += 1;
    void channel.exited.then(() => (this.#channels -= 1));
    return channel;
  }

  /** Uses a second connection if long-lived channels use all sessions of this one. */
  async #orBeside<T>(here: Promise<T>, again: (beside: HostConnection) => Promise<T>): Promise<T> {
    try {
      return await here;
    } catch (error) {
      if (!(error instanceof SessionsHeldError)) throw error;
      this.#beside ??= new HostConnection(this.#target, this.#options, this.#shared);
      return await again(this.#beside);
    }
  }

  /** Opens a stream from the host to another host. Throws SshError. */
  async forward(
    place: Pick<SshTarget, 'address' | 'port' | 'connectTimeoutMs'>,
    options: ConnectionWaitOptions = {},
  ): Promise<Duplex> {
    const link = await this.#orGiveUp(this.#attempt(), options.signal);
    const opening = link.forward(place);
    const abandon = (): void => void opening.then((late) => late.destroy()).catch(() => {});
    // The jump host itself would wait for minutes.
    const timeoutMs = place.connectTimeoutMs ?? this.#options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS;
    const late = Promise.withResolvers<never>();
    const patience = new ProgressTimeout(timeoutMs, () => {
      abandon();
      late.reject(portForwardingError(this.label, place, new Error(`no response within ${timeoutMs} ms`)));
    });
    const opened = Promise.race([opening, late.promise]);
    return await this.#orGiveUp(opened, options.signal, abandon).finally(() => patience.stop());
  }

  /** After sleep or a change of network: closes a connection that does not answer, or lets a lost one retry now. */
  async wake(): Promise<void> {
    void this.#beside?.wake();
    const link = this.#link;
    const state = this.#state;
    if (state.kind === 'lost' && state.retryAtUnixMs !== null) {
      this.#failures = 0;
      this.#setState({ ...state, retryAtUnixMs: Date.now() });
    }
    this.#woken.resolve();
    this.#woken = Promise.withResolvers<void>();
    if (link === null) return;
    const answer = link.start(sh`:`).then(
      (running) => running.close(),
      // A "no session free" error also proves that the connection is alive.
      () => {},
    );
    const silent = Symbol('silent');
    const first = await Promise.race([answer, delay(this.#options.probeTimeoutMs ?? 3000, silent, { ref: false })]);
    if (first === silent) link.destroy();
  }

  /** Closes the connection and everything on it. A later command connects again. */
  close(): void {
    this.#beside?.close();
    this.#beside = null;
    this.#closed.abort();
    this.#closed = new AbortController();
    const link = this.#link;
    this.#link = null;
    this.#failures = 0;
    if (link !== null) {
      this.#losses.set(link, this.#lostError('the console closed the connection', undefined));
      link.close();
    }
    this.#setState({ kind: 'idle' });
  }

  /** Waits for a free channel, opens it and passes it to `use`. Frees it afterwards. */
  async #withChannel<R extends RunningCommand, T>(
    opening: ChannelOpener<R>,
    waits: { signal: AbortSignal | undefined; timeoutMs: number },
    use: (link: SshLink, running: R) => Promise<T>,
  ): Promise<T> {
    const late = new AbortController();
    const patience = new ProgressTimeout(waits.timeoutMs, () =>
      late.abort(new DOMException('no channel', 'TimeoutError')),
    );
    const signal = waits.signal === undefined ? late.signal : AbortSignal.any([late.signal, waits.signal]);
    let release = (): void => {};
    try {
      release = await this.#orGiveUp(acquireConcurrencySlot(this.#commands, signal), signal);
      const { link, running } = await this.#started(opening, { signal, timeoutMs: waits.timeoutMs });
      patience.stop();
      return await use(link, running);
    } finally {
      patience.stop();
      release();
    }
  }

  /** Starts the command as soon as the host has a free session. An abandoned channel may still use one. */
  async #started<R extends RunningCommand>(
    { command, start }: ChannelOpener<R>,
    waits: { signal: AbortSignal; timeoutMs: number },
  ): Promise<{ link: SshLink; running: R }> {
    for (;;) {
      const link = await this.#ready(waits.signal, waits.timeoutMs);
      const opening = start(link);
      // The caller has given up, so the channel must be closed when it opens.
      const abandon = (): void => void opening.then((late) => late.close()).catch(() => {});
      try {
        return { link, running: await this.#orGiveUp(opening, waits.signal, abandon) };
      } catch (error) {
        if (!isSessionShortage(error)) throw error;
        if (this.#channels > 0) throw new SessionsHeldError();
        await this.#orGiveUp(delay(SESSION_RETRY_MS), waits.signal).catch((given: SshError) => {
          throw given.kind === 'timeout' ? noSessionFreeError({ host: this.label, command }) : given;
        });
      }
    }
  }

  /** An open connection, after a delay if a retry is due later. */
  async #ready(signal: AbortSignal, timeoutMs: number): Promise<SshLink> {
    while (this.#link === null) {
      const state = this.#state;
      if (state.kind === 'lost') {
        const waitMs = state.retryAtUnixMs === null ? Number.POSITIVE_INFINITY : state.retryAtUnixMs - Date.now();
        if (waitMs > timeoutMs) throw state.error;
        if (waitMs > 0) {
          const waited = Promise.race([delay(waitMs, undefined, { signal }), this.#woken.promise]);
          await this.#orGiveUp(waited, signal);
        }
      }
      await this.#orGiveUp(this.#attempt(), signal);
    }
    return this.#link;
  }

  /** The running attempt to connect, or a new one. All callers share it. */
  async #attempt(): Promise<SshLink> {
    if (this.#link !== null) return this.#link;
    if (this.#shared.ended.aborted) throw sshAbortedError(this.label, this.#shared.ended);
    this.#connecting ??= this.#connectOnce().finally(() => (this.#connecting = null));
    return await this.#connecting;
  }

  async #connectOnce(): Promise<SshLink> {
    const { signal } = this.#closed;
    const target = this.#target;
    this.#setState({ kind: 'connecting' });
    try {
      const link = await dial(target, {
        knownHostsPaths: this.#options.knownHostsPaths,
        connectTimeoutMs: this.#options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS,
        keepaliveIntervalMs: this.#options.keepaliveIntervalMs ?? 5_000,
        nodePath: this.#options.nodePath ?? process.execPath,
        openProxy: async (to) => await this.#orGiveUp(this.#shared.openProxy(to, signal), signal),
        enter: async () => await this.#orGiveUp(acquireConcurrencySlot(this.#shared.connects, signal), signal),
        signal,
      });
      return this.#adopt(link);
    } catch (error) {
      if (error instanceof SshError && !signal.aborted) this.#becomeLost(error);
      throw error;
    }
  }

  /** Throws SshError `connectionLost` if the host closed the connection right after the login. */
  #adopt(link: SshLink): SshLink {
    const lost = (): SshError => {
      const cause = link.ending()?.cause;
      return this.#lostError(cause?.message ?? 'the host closed the connection', cause);
    };
    if (link.ending() !== null) {
      link.destroy();
      throw lost();
    }
    link.onEnd(() => {
      if (this.#link !== link) return;
      this.#link = null;
      const error = lost();
      this.#losses.set(link, error);
      this.#becomeLost(error);
    });
    this.#link = link;
    this.#failures = 0;
    this.#setState({ kind: 'connected', sinceUnixMs: Date.now() });
    return link;
  }

  #becomeLost(error: SshError): void {
    const backoffMs = Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** this.#failures);
    this.#failures += 1;
    const jittered = backoffMs * (0.5 + (this.#options.random ?? Math.random)() / 2);
    this.#setState({ kind: 'lost', error, retryAtUnixMs: needsOperator(error) ? null : Date.now() + jittered });
  }

  #lostError(why: string, cause: Error | undefined): SshError {
    return new SshError({
      kind: 'connectionLost',
      host: this.label,
      problem: `the connection was lost: ${why}`,
      nextStep: 'Synod reconnects when needed. If that fails, check that the host is up and reachable.',
      cause,
    });
  }

  /** Ends a wait for a connection or a channel when the signal aborts. Then calls `abandon`. */
  #orGiveUp<T>(promise: Promise<T>, signal: AbortSignal | undefined, abandon?: () => void): Promise<T> {
    return raceWithAbort(promise, signal).catch((error: unknown) => {
      if (!signal?.aborted) throw error;
      abandon?.();
      throw sshAbortedError(this.label, signal);
    });
  }

  #setState(state: HostConnectionState): void {
    this.#state = state;
    this.#listeners.tell(state);
  }
}

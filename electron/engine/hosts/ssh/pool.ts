/** All connections of the console: one for each host and jump host. Only a few are opened at the same time. */
import { Duplex } from 'node:stream';
import pLimit from 'p-limit';
import { startInShell } from '../../state/computer/programs.ts';
import { jumpHostError } from './basics/hop-failure.ts';
import type { OpenProxyStream } from './basics/link.ts';
import { SshError } from './basics/ssh-error.ts';
import { hostLabel, type SshTarget, sshPoolKey } from './basics/target.ts';
import {
  HostConnection,
  type SshPoolSharedState,
  type SshPoolOptions,
  type ConnectionWaitOptions,
} from './connection.ts';
import { WAKE_POLL_MS, WakeMonitor } from './wake.ts';

/** By default, sshd refuses more than 10 simultaneous attempts. */
const CONCURRENT_CONNECTS = 6;
const MAX_STDERR_CHARACTERS = 1000;

export class SshPool {
  readonly #connections = new Map<string, HostConnection>();
  readonly #hops = new Map<string, HostConnection>();
  readonly #options: SshPoolOptions;
  readonly #shared: SshPoolSharedState;
  readonly #ended = new AbortController();

  readonly #wakeTimer: NodeJS.Timeout;

  constructor(options: SshPoolOptions) {
    this.#options = options;
    const watch = new WakeMonitor();
    this.#wakeTimer = setInterval(() => watch.poll() && this.wake(), WAKE_POLL_MS).unref();
    this.#shared = {
      connects: pLimit(CONCURRENT_CONNECTS),
      openProxy: proxyStreamOpener((hop) => this.#hop(hop)),
      ended: this.#ended.signal,
    };
  }

  /**
   * Returns the host's open connection. Connects now, without waiting for the next retry, and uses this target's
   * login from now on. Throws SshError; then the connection stays in the pool as `lost`. `key`: see `known`.
   */
  async connection(target: SshTarget, options: ConnectionWaitOptions & { key?: string } = {}): Promise<HostConnection> {
    const connection = this.known(target, options.key);
    connection.useTarget(target);
    await connection.connect(options);
    return connection;
  }

  /**
   * Returns the host's connection in any state, for observation. Creates it as `idle` if necessary. `key`: identifies
   * the host if its login may change. Default: login and jump hosts.
   */
  known(target: SshTarget, key = sshPoolKey(target)): HostConnection {
    return this.#kept(this.#connections, key, target);
  }

  /** Closes and removes the host's connection. */
  remove(key: string): void {
    this.#connections.get(key)?.close();
    this.#connections.delete(key);
  }

  /** Called after sleep or a change of network. See `HostConnection.wake`. */
  wake(): void {
    for (const connection of [...this.#hops.values(), ...this.#connections.values()]) void connection.wake();
  }

  close(): void {
    clearInterval(this.#wakeTimer);
    for (const connection of [...this.#connections.values(), ...this.#hops.values()]) connection.close();
    this.#connections.clear();
    this.#hops.clear();
  }

  /** Closes for good. Work that is still under way would otherwise connect again, and keep the process alive. */
  end(): void {
    this.#ended.abort();
    this.close();
  }

  #hop(target: SshTarget): HostConnection {
    const connection = this.#kept(this.#hops, sshPoolKey(target), target);
    connection.useTarget(target);
    return connection;
  }

  #kept(among: Map<string, HostConnection>, key: string, target: SshTarget): HostConnection {
    const present = among.get(key);
    if (present !== undefined) return present;
    const made = new HostConnection(target, this.#options, this.#shared);
    among.set(key, made);
    return made;
  }
}

/**
 * Connects to hosts that are not reached directly: through a jump host (ProxyJump) or a command (ProxyCommand).
 * `hop` returns the pool's connection to a jump host, which all hosts behind it share.
 */
function proxyStreamOpener(hop: (target: SshTarget) => HostConnection): OpenProxyStream {
  return async (target, signal) => {
    const { via } = target;
    if (via === undefined) throw new TypeError(`${hostLabel(target)} is reached directly`);
    if (via.kind === 'command') return endingAsOne(commandStream(target, via.command));
    const connection = hop(via.hop);
    try {
      return endingAsOne(await connection.forward(target, { signal }));
    } catch (error) {
      throw error instanceof SshError ? jumpHostError(target, error) : error;
    }
  };
}

/**
 * Ends the stream when the other side has ended, like a TCP socket. Otherwise a dead host would seem to be listening.
 */
function endingAsOne(stream: Duplex): Duplex {
  return stream.on('end', () => stream.end());
}

/** Like ssh, runs the command in the user's shell. Its input and output are the connection. */
function commandStream(target: SshTarget, command: string): Duplex {
  const child = startInShell(command, { replacesShell: true });
  const stream = new Duplex({
    read: () => child.stdout.resume(),
    // Ignore write errors: the command's exit explains why it stopped reading.
    write: (chunk, _encoding, done) => void child.stdin.write(chunk, () => done()),
    final: (done) => void child.stdin.end(() => done()),
    destroy: (error, done) => {
      child.kill();
      done(error);
    },
  });
  child.stdin.on('error', () => {});
  child.stdout.on('data', (chunk) => stream.push(chunk) || child.stdout.pause());
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-MAX_STDERR_CHARACTERS);
  });
  child.on('error', (cause) => stream.destroy(cause));
  child.on('close', (code) => {
    const last = stderr.trimEnd().split('\n').at(-1) ?? '';
    const ended = `the ProxyCommand of ${hostLabel(target)} exited with code ${code}${last === '' ? '' : `: ${last}`}`;
    // Only ends the stream normally if the command did not report an error.
    if (code === 0 && last === '') stream.push(null);
    else stream.destroy(new Error(ended));
  });
  // The user of the stream has its own listener. This one prevents errors before or after that from ending the process.
  return stream.on('error', () => {});
}

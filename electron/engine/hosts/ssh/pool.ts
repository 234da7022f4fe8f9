/** All connections of the console: one for each host and jump host. Only a few are opened at the same time. */
import pLimit from 'p-limit';
import { type SshTarget, sshPoolKey } from './basics/target.ts';
import {
  HostConnection,
  type SshPoolSharedState,
  type SshPoolOptions,
  type ConnectionWaitOptions,
} from './connection.ts';
import { jumpHostKey, SshProxies } from './proxies.ts';
import { WAKE_POLL_MS, WakeMonitor } from './wake.ts';

/** By default, sshd refuses more than 10 simultaneous attempts. */
const CONCURRENT_CONNECTS = 6;

export class SshPool {
  readonly #connections = new Map<string, HostConnection>();
  readonly #hops = new Map<string, HostConnection>();
  readonly #proxies = new SshProxies((hop) => this.#hop(hop));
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
      openProxy: (target, signal) => this.#proxies.open(target, signal),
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
    this.#proxies.forgetFailures();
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
    const connection = this.#kept(this.#hops, jumpHostKey(target), target);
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

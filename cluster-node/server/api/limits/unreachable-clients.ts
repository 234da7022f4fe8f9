/**
 * Notices that most clients can no longer reach this node. The node gets no failed request then, and its peers' probes
 * may still pass. So when steady clients fall silent, it asks their hosts with TCP keepalive probes. The host of an idle
 * or paused client replies. Times are monotonic.
 */
import type { Socket } from 'node:net';
import type { CallRhythms } from '../../../monitoring/metrics/clients/call-rhythms.ts';
import type { KeyedClient } from '../../../monitoring/metrics/clients/counted-call.ts';
import { lockoutOf, MAX_REPORTED_CLIENTS } from '../../../monitoring/metrics/clients/refused-clients.ts';
import type { Client } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientLockout } from '../../../shared/contract/clients/serving.ts';
import { deadConnectionsAmong, KEEP_ALIVE } from './dead-connections.ts';

/** The kernel sends two probes before the first check. Unlike data, a lost probe does not delay later responses. */
const PROBING = { ...KEEP_ALIVE, initialDelay: 1000, interval: 2000 };
const CHECK_MS = 2500;
/** Two probes or two retransmissions without a reply. */
const MIN_SILENCE_MS = 600;
const MAX_PROBED = 256;
/** After this long, the clients count as gone for good. */
const REPORTED_MS = 3_600_000;

export interface CallerConnection {
  readonly who: KeyedClient;
  readonly socket: Pick<Socket, 'localPort' | 'remoteAddress' | 'remotePort' | 'errored' | 'bytesRead'> & {
    setKeepAlive(options: typeof PROBING | typeof KEEP_ALIVE): unknown;
  };
}

interface UnreachableClientDeps {
  readonly rhythms: CallRhythms;
  /** Oldest first, without those of consoles and probes. */
  readonly connections: () => Iterable<CallerConnection>;
  readonly readTcpTables: () => Promise<string>;
}

export class UnreachableClientDetector {
  readonly #deps: UnreachableClientDeps;
  /** One connection of each silent client. */
  #probed: readonly CallerConnection[] = [];
  #unreachable: readonly Client[] = [];
  /**
   * The `bytesRead` of each connection that did not reply. It gets no more extra probes until it shows life: the kernel
   * closes it after a fixed number of unanswered probes, so an idle watch would not survive a long outage.
   */
  readonly #unanswered = new WeakMap<CallerConnection['socket'], number>();
  #probedAtMs = 0;
  #checkAtMs = 0;

  constructor(deps: UnreachableClientDeps) {
    this.#deps = deps;
  }

  /** Call it once a second. It touches no connection while most steady clients keep calling. */
  async poll(nowMs: number): Promise<void> {
    if (this.#probed.length === 0) return this.#probeIfSilent(nowMs);
    if (nowMs < this.#checkAtMs) return;
    this.#checkAtMs = Infinity;
    for (const { socket } of this.#probed) socket.setKeepAlive(KEEP_ALIVE);
    this.#check(await this.#deps.readTcpTables(), nowMs);
    this.#checkAtMs = nowMs + CHECK_MS;
  }

  read(): ClientLockout[] {
    const last = { method: undefined, error: "the client's host does not reply to TCP keepalive probes or data" };
    // The judge asks whether several hosts are silent, so each address comes before any second client of one.
    const byAddress = [...Map.groupBy(this.#unreachable, ({ address }) => address).values()];
    return [...byAddress.flatMap((same) => same.slice(0, 1)), ...byAddress.flatMap((same) => same.slice(1))]
      .slice(0, MAX_REPORTED_CLIENTS)
      .map((client) => lockoutOf(client, 'unreachable', last));
  }

  #probeIfSilent(nowMs: number): void {
    const { rhythms, connections } = this.#deps;
    const { calling, overdue } = rhythms.read(nowMs);
    if (overdue.size <= calling.size) return;
    for (const key of overdue) rhythms.forget(key);
    const newest = new Map(Array.from(connections(), (one) => [one.who.key, one]));
    const steady = [...overdue].flatMap((key) => newest.get(key) ?? []);
    if (steady.length === 0) return;
    const idle = newest.values().filter(({ who }) => !overdue.has(who.key) && !calling.has(who.key));
    this.#probed = [...steady, ...idle.take(MAX_PROBED)].slice(0, MAX_PROBED);
    this.#probedAtMs = nowMs;
    this.#checkAtMs = nowMs + CHECK_MS;
    for (const { socket } of this.#probed)
      if (this.#unanswered.get(socket) !== socket.bytesRead) socket.setKeepAlive(PROBING);
  }

  #check(tcpTables: string, nowMs: number): void {
    const { calling } = this.#deps.rhythms.read(nowMs);
    const probed = this.#probed.filter(({ who }) => !calling.has(who.key));
    const sockets = probed.map(({ socket }) => socket);
    const dead = new Set(deadConnectionsAmong(sockets, tcpTables, MIN_SILENCE_MS));
    for (const socket of sockets)
      if (dead.has(socket)) this.#unanswered.set(socket, socket.bytesRead);
      else this.#unanswered.delete(socket);
    const isSilent = ({ socket }: CallerConnection) => dead.has(socket) || hasTimedOut(socket.errored);
    const silent = probed.filter(isSilent).map(({ who }) => who.client);
    const working = [...calling.values(), ...probed.filter((one) => !isSilent(one)).map(({ who }) => who.client)];
    const addresses = new Set(silent.map(({ address }) => address));
    const mayBeOneHostDown =
      addresses.size === 1 && working.length > 0 && !working.some(({ address }) => addresses.has(address));
    const isCutOff = silent.length > working.length && !mayBeOneHostDown && nowMs - this.#probedAtMs < REPORTED_MS;
    this.#unreachable = isCutOff ? silent : [];
    this.#probed = isCutOff ? probed : [];
  }
}

const hasTimedOut = (error: NodeJS.ErrnoException | null) => error?.code === 'ETIMEDOUT';

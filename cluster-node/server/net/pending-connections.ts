/**
 * Limits connections that have not authenticated yet. Each holds one of the node's file descriptors, so a slow one is
 * closed, and if there are too many the oldest is closed, because a legitimate client is quick.
 *
 * Raw connections are watched, not TLS sockets: node:tls reports a handshake that takes too long but leaves it open.
 */
import { formatDuration } from '../../shared/contract/common/wording.ts';
import type { Server, Socket } from 'node:net';
import { remoteAddressOf } from './address.ts';

/** Identifies a connection both before and after the TLS handshake. */
interface RemoteEnd {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

interface TurnedAway {
  readonly kind: 'slow' | 'overLimit';
  readonly bytesRead: number;
}

interface Pending {
  readonly socket: Socket;
  readonly deadline: NodeJS.Timeout;
  /** Since when it has had no deadline. */
  waivedAtMs?: number;
}

/** A connection that has not logged in after this long is probably not about to. */
const LINGERING_MS = 1000;

export interface PendingConnectionLimiterOptions {
  readonly atMost: number;
  /** Time allowed from connecting until `admit`. */
  readonly deadlineMs: number;
  readonly onTurnedAway?: (remoteAddress: string, reason: string, how: TurnedAway) => void;
}

export class PendingConnectionLimiter {
  readonly #options: PendingConnectionLimiterOptions;
  readonly #waiting = new Map<string, Pending>();
  readonly #closed = new WeakSet<Socket>();

  constructor(server: Server, options: PendingConnectionLimiterOptions) {
    this.#options = options;
    server.on('connection', (socket) => this.#watch(socket));
  }

  /** The remote end is authenticated, so the connection may stay. */
  admit(connection: RemoteEnd): void {
    this.#forget(nameOf(connection));
  }

  /** The connection may stay without authenticating, but is still closed to make room. */
  waiveDeadline(connection: RemoteEnd): void {
    const pending = this.#waiting.get(nameOf(connection));
    if (pending === undefined) return;
    clearTimeout(pending.deadline);
    pending.waivedAtMs ??= performance.now();
  }

  /** Like `closeOldest`, but spares connections that are in their handshake or have just finished it. */
  closeOldestLingering(reason: string): void {
    const beforeMs = performance.now() - LINGERING_MS;
    for (const [name, { waivedAtMs = Infinity }] of this.#waiting)
      if (waivedAtMs <= beforeMs) return this.#reject(name, 'overLimit', reason);
  }

  /** Closes the connection that has waited longest. False: none waits. */
  closeOldest(reason: string): boolean {
    const [oldest] = this.#waiting.keys();
    if (oldest !== undefined) this.#reject(oldest, 'overLimit', reason);
    return oldest !== undefined;
  }

  /** Closes all that have not been admitted. */
  clear(): void {
    for (const [name, { socket }] of this.#waiting) {
      this.#forget(name);
      this.#closed.add(socket);
      socket.destroy();
    }
  }

  /** Whether this node closed the socket, rather than the remote end. */
  hasClosed(socket: Socket): boolean {
    return this.#closed.has(socket);
  }

  #watch(socket: Socket): void {
    const name = nameOf(socket);
    const { atMost, deadlineMs } = this.#options;
    if (this.#waiting.size >= atMost) this.closeOldest(`more than ${atMost} at once`);
    const late = (): void =>
      this.#reject(name, 'slow', `it did not show who it is within ${formatDuration(deadlineMs)}`);
    this.#waiting.set(name, { socket, deadline: setTimeout(late, deadlineMs).unref() });
    socket.on('close', () => {
      if (this.#waiting.get(name)?.socket === socket) this.#forget(name);
    });
  }

  #reject(name: string, kind: TurnedAway['kind'], reason: string): void {
    const socket = this.#waiting.get(name)?.socket;
    this.#forget(name);
    if (socket === undefined) return;
    this.#options.onTurnedAway?.(remoteAddressOf(socket), reason, { kind, bytesRead: socket.bytesRead });
    this.#closed.add(socket);
    socket.destroy();
  }

  #forget(name: string): void {
    clearTimeout(this.#waiting.get(name)?.deadline);
    this.#waiting.delete(name);
  }
}

function nameOf({ remoteAddress, remotePort }: RemoteEnd): string {
  return `${remoteAddress} ${remotePort}`;
}

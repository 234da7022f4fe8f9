/**
 * Keeps file descriptors in reserve for the log, snapshots and peers. Under a low limit, clients get only as many
 * connections as leave that reserve. The limit is read again and again, because it can be changed while the node runs.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { isOutOfDescriptorsError } from '../../storage/errors.ts';
import type { AlarmRegistry } from './alarms.ts';

const RESERVE = 24;
/**
 * More descriptors than a node needs besides client connections. If the limit leaves this many spare, open files are
 * not counted.
 */
const AMPLE = 512;
/** Always allow a few connections: a node that refuses every client is not worth protecting. */
const MIN_CONNECTIONS = 4;
/** Longer than the time between two checks. */
const EXHAUSTED_ALARM_MS = 2000;
/** Also check after this many new connections, because a flood could use up the reserve between two polls. */
const POLL_EVERY_CONNECTIONS = 16;
/** The alarm ends this long after the last refused connection. */
const QUIET_MS = 5000;

export class FileDescriptorMonitor {
  readonly #clients: Server;
  readonly #alarms: AlarmRegistry;
  readonly #mostConnections: number;
  #connections = 0;
  #accepted = 0;

  /** The server's present limit on connections is never exceeded. */
  constructor(clients: Server, alarms: AlarmRegistry) {
    this.#clients = clients;
    this.#alarms = alarms;
    this.#mostConnections = clients.maxConnections;
    clients.on('connection', (socket) => {
      this.#connections += 1;
      socket.once('close', () => (this.#connections -= 1));
      if (++this.#accepted % POLL_EVERY_CONNECTIONS === 0) this.check();
    });
    clients.on('drop', () => {
      if (clients.maxConnections === this.#mostConnections) return;
      const text =
        `file descriptors are running out: new connections are refused, because the limit on open files allows only ` +
        `${clients.maxConnections - 1} clients. Find the client that keeps connections open, or raise the limit (LimitNOFILE, ulimit -n)`;
      alarms.raiseFor(
        { kind: 'descriptorsShort', text },
        { ms: QUIET_MS, overText: 'connections are no longer refused' },
      );
    });
  }

  check(): void {
    const free = this.#free();
    // Without any descriptor, connections are lost before the server hears of them.
    if (free <= 0) {
      const text =
        'no file descriptor is left, so new connections are lost. Raise the limit on open files (LimitNOFILE, fs.file-max)';
      this.#alarms.raiseFor(
        { kind: 'descriptorsShort', text },
        { ms: EXHAUSTED_ALARM_MS, overText: 'file descriptors are available again' },
      );
    }
    const room = this.#connections + free - RESERVE;
    this.#clients.maxConnections = Math.min(this.#mostConnections, Math.max(MIN_CONNECTIONS, room));
  }

  /** Infinity: there are plenty, or this system does not say. */
  #free(): number {
    try {
      const limit = Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]);
      if (limit < this.#mostConnections + AMPLE) return limit - readdirSync('/proc/self/fd').length;
    } catch (error) {
      if (isOutOfDescriptorsError(error)) return 0;
    }
    return Number.POSITIVE_INFINITY;
  }
}

/**
 * The engine's unix socket, through which other commands and consoles use it. Only the owner of the state folder (mode
 * 0700) can open it. Most commands get no guest, so the protocol is loaded when the first one connects.
 */
import { once } from 'node:events';
import { chmodSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Engine } from '../engine/engine.ts';
import { FailureError } from '../engine/failures/failure.ts';
import type { Reception, SocketOptions } from './socket-guests.ts';

export const engineSocketPath = (stateDir: string): string => join(stateDir, 'engine.sock');

export interface EngineSocket {
  /** Whether another program is connected, or an operation that it began still runs. */
  readonly hasGuests: () => boolean;
  /** Cuts the guests off. */
  readonly close: () => Promise<void>;
  readonly closeAfterGuests: () => Promise<void>;
}

/** The caller holds the state folder's lock, so an existing socket file is stale and is replaced. */
export async function openEngineSocket(
  engine: Engine,
  stateDir: string,
  options: SocketOptions = {},
): Promise<EngineSocket> {
  const path = engineSocketPath(stateDir);
  refuseLongPath(path);
  rmSync(path, { force: true });
  const guests = new Map<Socket, Promise<unknown>>();
  let reception: Promise<Reception> | undefined;
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    reception ??= import('./socket-guests.ts').then(({ receptionOf }) => receptionOf(engine, options));
    // A guest that cannot be served sees its connection end, and reports that.
    const visit = reception.then((receive) => receive(socket)).catch(() => socket.destroy());
    guests.set(
      socket,
      visit.then(() => guests.delete(socket)),
    );
  });
  await once(server.listen(path), 'listening');
  chmodSync(path, 0o600);
  const close = async (): Promise<void> => {
    for (const socket of guests.keys()) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  };
  return {
    hasGuests: () => guests.size > 0,
    close,
    closeAfterGuests: async () => {
      while (guests.size > 0) await Promise.all(guests.values());
      await close();
    },
  };
}

/** Longest path of a socket in bytes (unix(7), without the final zero). */
const LONGEST_SOCKET_PATH = process.platform === 'darwin' ? 103 : 107;

function refuseLongPath(path: string): void {
  const tooMany = Buffer.byteLength(path) - LONGEST_SOCKET_PATH;
  if (tooMany <= 0 || process.platform === 'win32') return;
  throw new FailureError({
    kind: 'stateFolderUnusable',
    message: `The state folder's path is too long for a socket in it: ${path}`,
    nextStep: `Choose a state folder whose path is at least ${tooMany} bytes shorter.`,
  });
}

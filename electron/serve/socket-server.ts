/**
 * The engine's socket, through which other commands and consoles use it. Only the owner of the state folder can open
 * it. Most commands get no guest, so the protocol is loaded when the first one connects.
 */
import type { Socket } from 'node:net';
import { join } from 'node:path';
import type { Engine } from '../engine/engine.ts';
import { MAX_SOCKET_PATH_BYTES, listenPrivately } from '../engine/state/computer/private-socket.ts';
import { FailureError } from '../engine/state/failures/failure.ts';
import type { EngineSocketHandler, EngineSocketOptions } from './socket-guests.ts';

export const engineSocketPath = (stateDir: string): string => join(stateDir, 'engine.sock');

export interface EngineSocket {
  /** Whether another program is connected, or an operation that it began still runs. */
  readonly hasGuests: () => boolean;
  /** Disconnects the other programs. */
  readonly close: () => Promise<void>;
  readonly closeAfterGuests: () => Promise<void>;
}

/** The caller holds the state folder's lock, so an existing socket file is stale and is replaced. */
export async function openEngineSocket(
  engine: Engine,
  stateDir: string,
  options: EngineSocketOptions = {},
): Promise<EngineSocket> {
  const path = engineSocketPath(stateDir);
  refuseLongPath(path);
  const guests = new Map<Socket, Promise<unknown>>();
  let reception: Promise<EngineSocketHandler> | undefined;
  const server = await listenPrivately(path, (socket) => {
    socket.on('error', () => socket.destroy());
    reception ??= import('./socket-guests.ts').then(({ createEngineSocketHandler: createGuestHandler }) =>
      createGuestHandler(engine, stateDir, options),
    );
    // A guest that cannot be served sees its connection end, and reports that.
    const visit = reception.then((receive) => receive(socket)).catch(() => socket.destroy());
    guests.set(
      socket,
      visit.then(() => guests.delete(socket)),
    );
  });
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

function refuseLongPath(path: string): void {
  const tooMany = Buffer.byteLength(path) - MAX_SOCKET_PATH_BYTES;
  if (tooMany <= 0) return;
  throw new FailureError({
    kind: 'stateFolderUnusable',
    message: `The path of the state directory is too long for a socket: ${path}`,
    nextStep: `Choose a state directory whose path is at least ${tooMany} bytes shorter.`,
  });
}

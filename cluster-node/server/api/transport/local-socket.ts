/**
 * The client API on a unix socket beside the admin socket, for consoles that come through SSH. Only the node's own user
 * can open it, who can read the data folder anyway. So it needs no certificate and gives root's rights.
 */
import { chmodSync, lstatSync, rmSync } from 'node:fs';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';

const MAX_CONNECTIONS = 64;
const accepted = new WeakSet<Socket>();

export function isUnixSocket(socket: Socket): boolean {
  return accepted.has(socket);
}

/** An existing socket is stale, since the caller holds the data folder's lock. Rejects with the system's error. */
export async function listenOnUnixSocket(path: string, onSocket: (socket: Socket) => void): Promise<Server> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket()) rmSync(path);
  const server = createServer((socket) => {
    accepted.add(socket);
    onSocket(socket.on('error', () => undefined));
  });
  server.maxConnections = MAX_CONNECTIONS;
  // Until its mode is set, the node's umask keeps others out.
  await once(server.listen(path), 'listening');
  chmodSync(path, 0o600);
  return server.on('error', () => undefined);
}

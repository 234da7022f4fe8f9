/**
 * A local socket that only the owner of its folder can use. Windows has named pipes instead, which are in no folder:
 * everybody sees their names, and anybody can take a name that has become free. There the path is a file that names
 * the pipe and holds two passwords, and each side must say its own before anything else is sent.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import * as z from 'zod';
import { writeDurably } from './private-files.ts';
import { currentOs } from './system.ts';

/** In bytes (unix(7), without the final zero). */
export const MAX_SOCKET_PATH_BYTES = { linux: 107, mac: 103, windows: Number.POSITIVE_INFINITY }[currentOs];

const PASSWORD_BYTES = 32;
/** The longest time that an unauthenticated client can delay closing the server. */
const STRANGER_PATIENCE_MS = 5000;
const SERVER_OPTIONS = { pauseOnConnect: true, allowHalfOpen: true };
const pipeSchema = z.object({ address: z.string(), ofClient: z.string(), ofServer: z.string() });

/** Replaces what is at the path. The sockets arrive paused. */
export async function listenPrivately(path: string, onSocket: (socket: Socket) => void): Promise<Server> {
  if (currentOs === 'windows') return listenOnAuthenticatedPipe(path, `\\\\.\\pipe\\synod-${password()}`, onSocket);
  rmSync(path, { force: true });
  const server = createServer(SERVER_OPTIONS, onSocket);
  await once(server.listen(path), 'listening');
  chmodSync(path, 0o600);
  return server;
}

/**
 * Rejects with the system's error. Its code is ECONNREFUSED if somebody else has taken the pipe's name. The socket emits
 * `timeout` after a silence of `withinMs`: an HTTP request sets no timer on a socket that it is given.
 */
export async function connectPrivately(path: string, withinMs: number): Promise<Socket> {
  const socket = await (currentOs === 'windows' ? connectToAuthenticatedPipe(path, withinMs) : reach(path));
  return socket.setTimeout(withinMs);
}

async function reach(path: string): Promise<Socket> {
  const socket = connect({ path });
  await once(socket, 'connect');
  return socket;
}

const password = () => randomBytes(PASSWORD_BYTES / 2).toString('hex');

export async function listenOnAuthenticatedPipe(path: string, address: string, onSocket: (socket: Socket) => void) {
  const pipe = { address, ofClient: password(), ofServer: password() };
  const server = createServer(SERVER_OPTIONS, async (socket) => {
    socket.on('error', () => socket.destroy());
    if ((await hear(socket, pipe.ofClient, STRANGER_PATIENCE_MS)) !== 'right' || !server.listening)
      return void socket.destroy();
    socket.write(pipe.ofServer);
    onSocket(socket);
  });
  await once(server.listen(address), 'listening');
  await writeDurably(path, JSON.stringify(pipe));
  return server;
}

export async function connectToAuthenticatedPipe(path: string, withinMs: number): Promise<Socket> {
  const pipe = pipeSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  const socket = await reach(pipe.address);
  socket.on('error', () => socket.destroy()).write(pipe.ofClient);
  const heard = await hear(socket, pipe.ofServer, withinMs);
  if (heard === 'right') return socket;
  socket.destroy();
  const [code, message] =
    heard === 'late' ? ['ETIMEDOUT', 'it does not respond'] : ['ECONNREFUSED', 'it is not the engine'];
  throw Object.assign(new Error(message), { code });
}

function hear(socket: Socket, wanted: string, withinMs: number): Promise<'right' | 'wrong' | 'late'> {
  return new Promise((resolve) => {
    const end = (heard: 'right' | 'wrong' | 'late') => {
      clearTimeout(timer);
      socket.off('readable', read).off('end', wrong).off('close', wrong);
      resolve(heard);
    };
    const wrong = () => end('wrong');
    const read = () => {
      const said = socket.read(PASSWORD_BYTES) as Buffer | null;
      if (said !== null)
        end(said.length === PASSWORD_BYTES && timingSafeEqual(said, Buffer.from(wanted)) ? 'right' : 'wrong');
    };
    const timer = setTimeout(() => end('late'), withinMs).unref();
    socket.on('readable', read).on('end', wrong).on('close', wrong);
  });
}

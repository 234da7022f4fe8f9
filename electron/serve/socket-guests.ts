/** Serves the contract to the programs that connect to the engine's socket. */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Engine } from '../engine/engine.ts';
import { type EngineCaller, engineCallerSchema } from '../engine/state/computer/caller.ts';
import { ownerPerson } from '../engine/state/computer/person.ts';
import { failedCallError } from '../engine/state/failures/failed-calls.ts';
import { createRpcHandler, RPC_SOCKET_OPTIONS, serveRpcClient } from './rpc-client.ts';
import { createSignInRouter } from './sign-in-calls.ts';
import {
  CONSOLE_ADDRESS_PATH,
  ENGINE_OWNER_HEADER,
  OWN_VERSION,
  otherVersionError,
  SIGN_IN_PATH,
  VERSION_HEADER,
} from './socket-protocol.ts';

// An import of this module would also load Node's `fetch`.
const { createServer } = process.getBuiltinModule('node:http');

export interface EngineSocketOptions {
  /** Returns a new address of the console for a browser. null: there is no such console. */
  readonly newUrl?: () => string | null;
  /** A command opened the engine. An operation is then stopped when its command exits, because nobody would see it. */
  readonly isOfCommand?: boolean;
}

/** Resolves when the guest has left and its operations have ended. */
export type EngineSocketHandler = (socket: Socket) => Promise<void>;

export function createEngineSocketHandler(
  { router, callers, people }: Engine,
  stateDir: string,
  { newUrl, isOfCommand = false }: EngineSocketOptions,
): EngineSocketHandler {
  const server = createServer((request, response) => {
    const url = request.url === CONSOLE_ADDRESS_PATH ? (newUrl?.() ?? null) : null;
    response.writeHead(url === null ? 404 : 200).end(url ?? '');
  });
  const rpc = createRpcHandler(router);
  const signIns = createRpcHandler(createSignInRouter(people));
  const refuse = () => Promise.reject(failedCallError(otherVersionError(stateDir)));
  const admitted = new WeakMap<Socket, EngineCaller>();
  const sockets = new WebSocketServer({ server, ...RPC_SOCKET_OPTIONS });
  sockets.on('headers', (headers) =>
    headers.push(`${VERSION_HEADER}: ${OWN_VERSION}`, `${ENGINE_OWNER_HEADER}: ${isOfCommand ? 'command' : 'console'}`),
  );
  sockets.on('connection', (webSocket, { headers, socket, url }) => {
    const admit = (caller: EngineCaller): void => {
      admitted.set(socket, caller);
      callers.admit(caller);
      // Only the state folder's owner can open this socket, so a guest may say for whom it calls.
      serveRpcClient(webSocket, url === SIGN_IN_PATH ? signIns : rpc, {
        caller,
        person: () => caller.person ?? ownerPerson(caller.user),
      });
    };
    if (headers[VERSION_HEADER] === OWN_VERSION) onIntroduction(webSocket, admit);
    else serveRpcClient(webSocket, createRpcHandler(router, refuse), { person: () => null });
  });
  return async (socket) => {
    if (socket.destroyed) return;
    server.emit('connection', socket);
    socket.resume();
    await once(socket, 'close').catch(() => {});
    const caller = admitted.get(socket);
    if (caller === undefined) return;
    callers.dismiss(caller);
    await (isOfCommand && !caller.isConsole ? callers.stopOperationsOf(caller) : callers.operationsEnded(caller));
  };
}

/** `admit` is called before the next message is read. */
function onIntroduction(socket: WebSocket, admit: (caller: EngineCaller) => void): void {
  socket.on('error', () => socket.terminate());
  socket.once('message', (data: Buffer) => {
    try {
      admit(engineCallerSchema.parse(JSON.parse(data.toString())));
    } catch {
      socket.terminate();
    }
  });
}

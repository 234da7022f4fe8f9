/** Serves the contract to a client on a WebSocket, from the unix socket or the web server. */
import type { Context } from '@orpc/server';
import type { RPCHandler } from '@orpc/server/ws';
import type { WebSocket } from 'ws';
import { type EngineCaller, onBehalfOf } from '../engine/state/computer/caller.ts';

/** The largest message from a client is an imported value of 10 MiB in base64. */
export const MAX_RPC_MESSAGE_BYTES = 16 << 20;

/** Closes the connection of a client that violates the protocol. */
export function serveRpcClient(socket: WebSocket, rpc: RPCHandler<Context>, caller?: EngineCaller): void {
  // Without a listener a malformed frame would end the process.
  socket.on('error', () => socket.terminate());
  // Resolves when the message has been sent, so that a stream waits for a slow reader and then sends the newest value,
  // instead of filling memory.
  const send = (message: Parameters<WebSocket['send']>[0]) =>
    new Promise<void>((resolve) => socket.send(message, () => resolve()));
  const addEventListener = <K extends keyof WebSocket.WebSocketEventMap>(
    type: K,
    listener: (event: WebSocket.WebSocketEventMap[K]) => void,
  ) => socket.addEventListener(type, (event) => (caller ? onBehalfOf(caller, () => listener(event)) : listener(event)));
  rpc.upgrade({ send, addEventListener }, { context: {} }).catch(() => socket.terminate());
}

/** Serves the contract to a client on a WebSocket, from the unix socket or the web server. */
import { type AnyRouter, AsyncIteratorClass } from '@orpc/server';
import { RPCHandler } from '@orpc/server/ws';
import type { WebSocket } from 'ws';
import { type EngineCaller, onBehalfOf } from '../engine/state/computer/caller.ts';
import type { CallContext } from '../engine/state/computer/person.ts';

/** The largest message from a client is an imported value of 10 MiB in base64. */
export const MAX_RPC_MESSAGE_BYTES = 16 << 20;

/**
 * The options of a WebSocket server for the contract. A connection gets one message per turn of the event loop. Otherwise
 * a burst of calls would all run before anybody else's, and before the first unread response could hold back the rest.
 */
export const RPC_SOCKET_OPTIONS = { maxPayload: MAX_RPC_MESSAGE_BYTES, allowSynchronousEvents: false } as const;

/** Streams wait for a client, but responses do not. A client that has left this much unread is disconnected. */
const MAX_UNSENT_BYTES = 64 << 20;

interface Connection extends CallContext {
  /** Resolves when all messages so far have been sent. */
  readonly flushed: () => Promise<void>;
}

/**
 * Its streams wait for a slow reader and then send the newest value, instead of filling memory. `refuse` answers every
 * call instead of the router.
 */
export function createRpcHandler(router: AnyRouter, refuse?: () => Promise<never>): RPCHandler<Connection> {
  return new RPCHandler<Connection>(router, {
    clientInterceptors: refuse ? [refuse] : [],
    rootInterceptors: [
      async (call) => {
        const result = await call.next();
        const body = result.response?.body;
        if (!result.matched || !(body instanceof AsyncIteratorClass)) return result;
        const paced = new AsyncIteratorClass(
          () => call.context.flushed().then(() => body.next()),
          async () => void (await body.return()),
        );
        return { ...result, response: { ...result.response, body: paced } };
      },
    ],
  });
}

/** Closes the connection of a client that violates the protocol. */
export function serveRpcClient(
  socket: WebSocket,
  rpc: RPCHandler<Connection>,
  { person, caller }: CallContext & { readonly caller?: EngineCaller },
): void {
  // Without a listener a malformed frame would end the process.
  socket.on('error', () => socket.terminate());
  let sent = Promise.resolve();
  const send = (message: Parameters<WebSocket['send']>[0]) => {
    if (socket.bufferedAmount > MAX_UNSENT_BYTES) socket.terminate();
    sent = new Promise((resolve) => socket.send(message, () => resolve()));
  };
  const addEventListener = <K extends keyof WebSocket.WebSocketEventMap>(
    type: K,
    listener: (event: WebSocket.WebSocketEventMap[K]) => void,
  ) => socket.addEventListener(type, (event) => (caller ? onBehalfOf(caller, () => listener(event)) : listener(event)));
  rpc.upgrade({ send, addEventListener }, { context: { person, flushed: () => sent } }).catch(() => socket.terminate());
}

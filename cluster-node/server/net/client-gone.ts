import type { Socket } from 'node:net';

/**
 * Calls `listener`, possibly several times, once the client can no longer receive a response. That includes a
 * half-close, because the node then closes its own half. The `close` event alone is too late: it waits for unsent
 * output, and always fires after the event loop iteration in which the node sends the client's writes.
 */
export function onClientGone(socket: Socket, listener: () => void): void {
  socket.on('end', listener).on('error', listener).on('close', listener);
}

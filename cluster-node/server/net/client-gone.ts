import type { Socket } from 'node:net';

/**
 * Calls back, perhaps several times, once the client can no longer get an answer. A connection that the client has
 * half-closed counts, because the node then closes its own half. `close` alone would come too late: it waits for unsent
 * output, and even without any it follows the event loop iteration in which the node sends the client's writes.
 */
export function onClientGone(socket: Socket, listener: () => void): void {
  socket.on('end', listener).on('error', listener).on('close', listener);
}

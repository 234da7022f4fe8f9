/** Connects a handshake queue to the server that runs the handshakes. */
import type { Server, Socket } from 'node:net';
import { Server as TlsServer } from 'node:tls';
import { HandshakeQueue } from './handshake-queue.ts';

/** `server` must not listen: it gets the queue's paused sockets as `connection` events. */
export function queueHandshakesFor(server: Server, onOverload: () => void): HandshakeQueue {
  const queue: HandshakeQueue = new HandshakeQueue<Socket>({
    start: (socket) => {
      if (socket.destroyed) return queue.onEnded(socket, false);
      socket.once('close', () => queue.onEnded(socket, false));
      server.emit('connection', socket);
      if (!(server instanceof TlsServer)) queue.onEnded(socket, true);
    },
    hasSent: (socket) => {
      if (socket.readableLength > 0) return true;
      // This starts reading into the socket's buffer, where TLS later finds the bytes.
      socket.read(0);
      return false;
    },
    onOverload,
    nowMs: () => performance.now(),
  });
  server.on('secureConnection', (secure: Socket) => queue.onEnded(Reflect.get(secure, '_parent'), true));
  return queue;
}

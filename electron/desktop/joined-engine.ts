/** Connects windows to another program's engine over its unix socket, and relays messages without parsing them. */
import type { MessagePortMain } from 'electron';
import type { WebSocket } from 'ws';
import { dialEngine, holdEngine } from '../serve/engine-socket.ts';
import type { ServedEngine } from './served-engine.ts';

interface Joining {
  readonly stateDir: string;
  /** Version of this window. */
  readonly version: string;
  /** Called when the engine or a window's connection to it is lost. */
  readonly onEnd: () => void;
}

/**
 * Returns null when no engine uses this state folder. Throws FailureError when the engine does not answer or has
 * another version.
 */
export async function joinEngine({ stateDir, version, onEnd }: Joining): Promise<ServedEngine | null> {
  const life = await holdEngine(stateDir, version);
  if (life === null) return null;
  life.on('close', onEnd);
  return {
    isJoined: true,
    connect: (port) => void connect(port, { stateDir, onEnd }).catch(onEnd),
    close: async () => {
      life.off('close', onEnd);
      life.close();
    },
  };
}

async function connect(port: MessagePortMain, { stateDir, onEnd }: Pick<Joining, 'stateDir' | 'onEnd'>): Promise<void> {
  const socket = await dialEngine(stateDir);
  if (socket === null) onEnd();
  else relay(port, socket, onEnd);
}

function relay(port: MessagePortMain, socket: WebSocket, onEnd: () => void): void {
  port.on('message', ({ data }) => socket.send(data as string | Uint8Array));
  socket.on('message', (data: Buffer, isBinary) => port.postMessage(isBinary ? new Uint8Array(data) : data.toString()));
  socket.on('error', () => socket.terminate());
  socket.on('close', onEnd);
  // After a reload the window has another port.
  port.on('close', () => {
    socket.off('close', onEnd);
    socket.close();
  });
  port.start();
}

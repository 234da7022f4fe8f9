/**
 * Connects to the control socket of OpenSSH's client (PROTOCOL.mux) in proxy mode. After a short greeting, the socket
 * carries the unencrypted SSH connection protocol. So exit codes, signals and stderr arrive directly from the host,
 * and commands need no processes on this computer. Supported since OpenSSH 7.4 (2016).
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { SshWireReader, encodeSshWire } from '../basics/wire.ts';
import { SshChannels } from './channels.ts';

const HELLO = 1;
const VERSION = 4;
const REQUEST_PROXY = 0x1000_000f;
const PROXY = 0x8000_000f;
const REQUEST_ID = 1;
/** OpenSSH's maximum packet size, in bytes (PACKET_MAX_SIZE). */
const MAX_FRAME_BYTES = 256 << 10;

export interface SshControlConnection {
  channels: SshChannels;
  socket: Socket;
}

/** Throws the system's error, or an Error if the client does not support proxy mode. */
export async function connectControlSocket(path: string): Promise<SshControlConnection> {
  const socket = connect(path);
  const channels = new SshChannels((payload) => sendFrame(socket, Buffer.concat([Buffer.of(0), payload])));
  const agreed = new Promise<void>((resolve, reject) => {
    let isProxy = false;
    onFrames(socket, (payload) => {
      const reader = new SshWireReader(payload);
      if (isProxy) {
        // Skips the length of the padding, which is always 0.
        reader.byte();
        channels.receive(reader);
        return;
      }
      const type = reader.uint32();
      if (type === HELLO) sendFrame(socket, encodeSshWire(REQUEST_PROXY, REQUEST_ID));
      else if (type === PROXY) {
        isProxy = true;
        resolve();
      } else reject(new Error(`the ssh control socket responded with ${type}: it has no proxy mode (OpenSSH 7.4)`));
    });
    socket.once('error', reject);
    socket.once('close', () => reject(new Error('ssh closed its control socket')));
  });
  agreed.catch(() => {});
  try {
    await once(socket, 'connect');
    sendFrame(socket, encodeSshWire(HELLO, VERSION));
    await agreed;
    return { channels, socket };
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/** Sends a packet with a length prefix (uint32), as on the control socket of OpenSSH's client. */
function sendFrame(socket: Socket, payload: Buffer): void {
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32BE(payload.length);
  socket.cork();
  socket.write(length);
  socket.write(payload);
  socket.uncork();
}

/** Calls `take` for each packet. Closes the socket with an error if a packet is too long or `take` cannot read it. */
function onFrames(socket: Socket, take: (payload: Buffer) => void): void {
  let pending: Buffer = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    pending = pending.length === 0 ? chunk : Buffer.concat([pending, chunk]);
    try {
      pending = takeWhole(pending, take);
    } catch (error) {
      socket.destroy(error as Error);
    }
  });
}

/** Returns the remaining bytes after the last complete packet. */
function takeWhole(bytes: Buffer, take: (payload: Buffer) => void): Buffer {
  let rest = bytes;
  while (rest.length >= 4) {
    const length = rest.readUInt32BE();
    if (length > MAX_FRAME_BYTES) throw new RangeError(`a packet of ${length} bytes`);
    if (rest.length < 4 + length) break;
    take(rest.subarray(4, 4 + length));
    rest = rest.subarray(4 + length);
  }
  return rest;
}

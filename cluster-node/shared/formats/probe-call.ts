/**
 * The call of a probe (contract/probes.ts) on a socket that the caller opens. The request never changes, so it is
 * written as fixed HTTP/2 frames: a whole gRPC client would cost an idle node several times as much.
 */
import { startConnectTimeout } from '../basics/name-lookup.ts';
import { PROBE_HEADER } from '../contract/clients/client-calls.ts';
import { PROBE_SERVER_NAME, type ProbeFailure, probeFailureOf } from '../contract/clients/probes.ts';

/** A TCP or TLS socket that is still connecting. */
export interface ProbeSocket {
  readonly connecting: boolean;
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  on(event: 'error', listener: (error: { code?: string }) => void): unknown;
  on(event: 'close' | 'connectionAttempt' | 'connect' | 'secureConnect', listener: () => void): unknown;
  write(bytes: Uint8Array): unknown;
  destroy(): unknown;
}

/** The curve for a probe's TLS context. The default adds a post-quantum key exchange, which costs 50 % more. */
export const PROBE_TLS_CURVE = 'X25519';

const [DATA, HEADERS, RESET, SETTINGS] = [0, 1, 3, 4];
const [END_STREAM, END_HEADERS] = [1, 4];
const FRAME_HEADER_BYTES = 9;
/** A node sends far fewer bytes than this before its response. */
const MAX_BYTES = 64 * 1024;
/** A gRPC message: `MemberListRequest {linearizable: true}`. */
const MESSAGE = Buffer.of(0, 0, 0, 0, 2, 8, 1);

/** Never rejects, and destroys the socket. null: the probe could not be made. */
export function probeOverSocket(
  socket: ProbeSocket,
  { isTls, timeoutMs }: { readonly isTls: boolean; readonly timeoutMs: number },
): Promise<'ok' | ProbeFailure | null> {
  return new Promise((resolve) => {
    const end = (result: 'ok' | ProbeFailure | null) => {
      patience.stop();
      resolve(result);
      socket.destroy();
    };
    const patience = startConnectTimeout(socket, timeoutMs, (isUnresolved) =>
      end(isUnresolved ? 'unresolved' : socket.connecting ? 'dropped' : 'unanswered'),
    );
    for (const stage of ['connect', 'secureConnect'] as const) socket.on(stage, patience.progress);
    let received = Buffer.alloc(0);
    socket.on(isTls ? 'secureConnect' : 'connect', () => socket.write(requestOf(isTls, timeoutMs)));
    socket.on('data', (chunk) => {
      received = Buffer.concat([received, chunk]);
      const result = resultIn(received) ?? (received.length > MAX_BYTES ? 'unanswered' : null);
      if (result !== null) end(result);
    });
    socket.on('error', ({ code }) => end(probeFailureOf(code)));
    socket.on('close', () => end('closed'));
  });
}

function requestOf(isTls: boolean, timeoutMs: number): Buffer {
  const headers = Object.entries({
    ':method': 'POST',
    ':scheme': isTls ? 'https' : 'http',
    ':authority': PROBE_SERVER_NAME,
    ':path': '/etcdserverpb.Cluster/MemberList',
    'content-type': 'application/grpc',
    te: 'trailers',
    'grpc-timeout': `${timeoutMs}m`,
    [PROBE_HEADER]: '1',
  });
  // HPACK's literal fields, for texts of fewer than 127 bytes.
  const literal = (text: string) => [text.length, ...Buffer.from(text)];
  const block = Buffer.from(headers.flatMap(([name, value]) => [0, ...literal(name), ...literal(value)]));
  return Buffer.concat([
    Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
    frameOf(SETTINGS, 0, Buffer.alloc(0)),
    frameOf(HEADERS, END_HEADERS, block),
    frameOf(DATA, END_STREAM, MESSAGE),
  ]);
}

function frameOf(type: number, flags: number, payload: Buffer): Buffer {
  const stream = type === SETTINGS ? 0 : 1;
  return Buffer.concat([Buffer.of(0, payload.length >> 8, payload.length, type, flags, 0, 0, 0, stream), payload]);
}

/** A response message means success, because a failed call ends without a message. null: more bytes are needed. */
function resultIn(bytes: Buffer): 'ok' | 'unanswered' | null {
  for (let at = 0; at + FRAME_HEADER_BYTES <= bytes.length; at += FRAME_HEADER_BYTES + bytes.readUIntBE(at, 3)) {
    if (bytes.readUInt32BE(at + 5) !== 1) continue;
    const type = bytes[at + 3];
    if (type === DATA && bytes.readUIntBE(at, 3) > 0) return 'ok';
    if (type === RESET || (type === HEADERS && bytes.readUInt8(at + 4) & END_STREAM)) return 'unanswered';
  }
  return null;
}

/** Detects a client's protocol from its first bytes (RFC 9113, 3.4). No other code reads them. */
import type { Socket } from 'node:net';
import { HTTP2_PREFACE } from './wire.ts';

/**
 * Calls one of the handlers. HTTP/2's preface is consumed; for any other protocol every byte is still in the socket.
 */
export function readHttp2Preface(
  socket: Socket,
  then: { readonly isHttp2: () => void; readonly isOther: () => void },
): void {
  let read: Buffer = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    read = read.length === 0 ? chunk : Buffer.concat([read, chunk]);
    const isHttp2 = read.subarray(0, HTTP2_PREFACE.length).equals(HTTP2_PREFACE.subarray(0, read.length));
    if (isHttp2 && read.length < HTTP2_PREFACE.length) return;
    socket.off('data', onData).pause();
    const rest = isHttp2 ? read.subarray(HTTP2_PREFACE.length) : read;
    if (rest.length > 0) socket.unshift(rest);
    if (isHttp2) then.isHttp2();
    else then.isOther();
    socket.resume();
  };
  socket.on('data', onData);
}

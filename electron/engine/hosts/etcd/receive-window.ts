/**
 * Paces the data that a node sends. The connection's receive window starts small, and doubles whenever a full window
 * arrives within a second. A steady link thus buffers at most two seconds of data, so samples in the same tunnel still
 * get through.
 */
import type { Http2Session } from 'node:http2';

/** HTTP/2's default. */
const FIRST_WINDOW_BYTES = 1 << 16;
export const MAX_RECEIVE_WINDOW_BYTES = 4 << 20;
const QUICK_MS = 1000;

/** Returns the function to call with each chunk that arrives. */
export function createReceiveWindowTuner(
  session: Pick<Http2Session, 'destroyed' | 'setLocalWindowSize'>,
): (chunk: Uint8Array) => void {
  let [windowBytes, arrivedBytes, beganAtMs] = [FIRST_WINDOW_BYTES, 0, 0];
  return ({ length }) => {
    if (arrivedBytes === 0) beganAtMs = performance.now();
    arrivedBytes += length;
    if (arrivedBytes < windowBytes || windowBytes >= MAX_RECEIVE_WINDOW_BYTES || session.destroyed) return;
    arrivedBytes = 0;
    if (performance.now() - beganAtMs < QUICK_MS) session.setLocalWindowSize((windowBytes *= 2));
  };
}

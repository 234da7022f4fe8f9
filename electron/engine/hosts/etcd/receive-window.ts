/**
 * Paces what a node sends. The window of a connection begins small, and doubles whenever the link has carried that much
 * within a second. So a steady link holds two seconds of data at most, and samples pass beside it in the same tunnel.
 */
import type { Http2Session } from 'node:http2';

/** HTTP/2's default. */
const FIRST_WINDOW_BYTES = 1 << 16;
export const MAX_WINDOW_BYTES = 4 << 20;
const QUICK_MS = 1000;

/** Returns the function to call with each chunk that arrives. */
export function growingWindow(
  session: Pick<Http2Session, 'destroyed' | 'setLocalWindowSize'>,
): (chunk: Uint8Array) => void {
  let [windowBytes, arrivedBytes, beganAtMs] = [FIRST_WINDOW_BYTES, 0, 0];
  return ({ length }) => {
    if (arrivedBytes === 0) beganAtMs = performance.now();
    arrivedBytes += length;
    if (arrivedBytes < windowBytes || windowBytes >= MAX_WINDOW_BYTES || session.destroyed) return;
    arrivedBytes = 0;
    if (performance.now() - beganAtMs < QUICK_MS) session.setLocalWindowSize((windowBytes *= 2));
  };
}

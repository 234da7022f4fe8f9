/**
 * Distinguishes a path that loses only large packets from a cut, a lossy link and a frozen peer. A TLS handshake needs
 * packets of full size. A connection that is closed at once needs only small ones, and only a running process closes
 * its end.
 */
import { connect } from 'node:net';
import { names } from '../net/names.ts';

const PROBES = 4;
const TIMEOUT_MS = 1000;
/** Probes whose durations differ by less than this lost no packet, because TCP waits at least 200 ms to retransmit. */
const ALIKE_MS = 150;

/** True if the peer answered several empty connections, and none of them lost a packet. */
export async function canPassSmallPackets(address: { readonly host: string; readonly port: number }): Promise<boolean> {
  const timesMs = await Promise.all(Array.from({ length: PROBES }, () => closedAfterMs(address)));
  return Math.max(...timesMs) - Math.min(...timesMs) < ALIKE_MS;
}

/** NaN: the peer did not close it. */
function closedAfterMs(address: { readonly host: string; readonly port: number }): Promise<number> {
  const beganMs = performance.now();
  const socket = connect({ ...address, timeout: TIMEOUT_MS, lookup: names.lookup }).unref();
  return new Promise((resolve) => {
    socket.on('connect', () => socket.end().resume());
    socket.on('end', () => resolve(performance.now() - beganMs));
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(Number.NaN));
  });
}

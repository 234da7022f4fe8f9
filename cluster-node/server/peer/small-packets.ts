/**
 * Distinguishes a path that loses only large packets and a frozen peer from a cut and a lossy link. A TLS handshake needs
 * packets of full size. A connection that is closed at once needs only small ones, and only a running process closes
 * its end.
 */
import { connect } from 'node:net';
import type { LinkProblem } from '../../shared/contract/cluster/link-problems.ts';
import { names } from '../net/names.ts';

interface Address {
  readonly host: string;
  readonly port: number;
}

const PROBES = 4;
const TIMEOUT_MS = 1000;
/** Probes whose durations differ by less than this lost no packet, because TCP waits at least 200 ms to retransmit. */
const ALIKE_MS = 150;

/**
 * Why a handshake got no response. `largePackets`: the peer closed several empty connections, and none of them lost a
 * packet. `unread`: its host accepted them all just as promptly, but nothing closed them. null: unknown.
 */
export async function whyHandshakeStalls(address: Address): Promise<LinkProblem | null> {
  const probes = await Promise.all(Array.from({ length: PROBES }, () => probe(address)));
  if (areAlike(probes.map(({ closedMs }) => closedMs))) return 'largePackets';
  return areAlike(probes.map(({ acceptedMs }) => acceptedMs)) && probes.every(({ isUnread }) => isUnread)
    ? 'unread'
    : null;
}

const areAlike = (timesMs: readonly number[]) => Math.max(...timesMs) - Math.min(...timesMs) < ALIKE_MS;

/** A time is NaN if that step did not happen. */
function probe(address: Address): Promise<{ acceptedMs: number; closedMs: number; isUnread: boolean }> {
  const beganMs = performance.now();
  const result = { acceptedMs: Number.NaN, closedMs: Number.NaN, isUnread: false };
  const socket = connect({ ...address, timeout: TIMEOUT_MS, lookup: names.lookup }).unref();
  socket.on('connect', () => {
    result.acceptedMs = performance.now() - beganMs;
    socket.end().resume();
  });
  socket.on('end', () => (result.closedMs = performance.now() - beganMs));
  socket.on('timeout', () => {
    result.isUnread = true;
    socket.destroy();
  });
  socket.on('error', () => undefined);
  return new Promise((resolve) => socket.on('close', () => resolve(result)));
}

/** Tells a missing route from a peer that is off, for which a connection fails with the same error. */
import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';

/** The errors of a missing route, and of the route types `unreachable` and `blackhole`. */
const NO_ROUTE: ReadonlySet<unknown> = new Set(['ENETUNREACH', 'EHOSTUNREACH', 'EINVAL']);

/** Whether a connection failed because this host has no route. Connecting a UDP socket looks up the route, and sends nothing. */
export async function isDueToMissingRoute(failure: {
  code?: unknown;
  address?: string;
  port?: number;
}): Promise<boolean> {
  const { code, address = '', port } = failure;
  if (!NO_ROUTE.has(code) || isIP(address) === 0 || !port) return false;
  await using socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4');
  return await new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(false));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(NO_ROUTE.has(error.code)));
    socket.connect(port, address);
  });
}

/** Clients at another site, which share one address. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { Row } from '../etcd/rows.ts';
import { measureLoad } from '../load/measure.ts';

const ROUND_TRIP_MS = 200;
const CLIENTS = 100;

export const distantRow: Row = {
  name: 'distant',
  description: `${CLIENTS} clients connect over a round trip of ${ROUND_TRIP_MS} ms and each put a key with a lease, ms`,
  figure: 'ms',
  isHigherBetter: false,
  async workload(cluster, scale) {
    using links = new DisposableStack();
    const nodes = await Promise.all(
      cluster.nodes.map(async (node) => ({ ...node, clientPort: await openDelayedLink(node.clientPort, links) })),
    );
    return await measureLoad({ ...cluster, nodes }, 'join', Math.ceil(CLIENTS * scale));
  },
};

/** Returns a port that leads to `port` with a delay. */
async function openDelayedLink(port: number, cleanup: DisposableStack): Promise<number> {
  const server = createServer({ noDelay: true }, (client) => {
    const node = connect({ port, host: '127.0.0.1', noDelay: true });
    forwardLater(client, node);
    forwardLater(node, client);
  });
  cleanup.defer(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Timers of equal length fire in order. */
function forwardLater(from: Socket, to: Socket): void {
  from.on('data', (chunk) => setTimeout(() => to.write(chunk), ROUND_TRIP_MS / 2));
  from.on('close', () => setTimeout(() => to.destroy(), ROUND_TRIP_MS / 2));
  from.on('error', () => undefined);
}

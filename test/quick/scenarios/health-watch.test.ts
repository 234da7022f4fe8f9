/** grpc.health.v1.Health/Watch, with grpc-js as the client. */
import { expect, onTestFinished, test } from 'vitest';
import { createClientServer } from '../../../cluster-node/server/api/client-server.ts';
import { NodeUnavailableError } from '../../../cluster-node/server/api/backend/backend.ts';
import {
  HealthCheckRequest as request,
  HealthCheckResponse as response,
  HealthCheckResponse_ServingStatus as Status,
} from '../../../cluster-node/shared/contract/etcd/health.ts';
import { Conversation, clientOf } from '../../fixtures/conversation.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../fixtures/until.ts';

async function serve() {
  const node = new SingleMachinePort();
  const server = createClientServer(node, null);
  const client = clientOf(`http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`);
  onTestFinished(() => (client.close(), server.close(0)));
  const watch = (service = '') => {
    const stream = new Conversation(client, { path: '/grpc.health.v1.Health/Watch', request, response });
    stream.send({ service });
    stream.finish();
    return stream;
  };
  return { node, server, watch };
}

test('Health/Watch streams each status change, and stays open for an unknown service', async () => {
  const { node, watch } = await serve();
  const [known, unknown] = [watch(), watch('other')];
  expect(await known.next()).toEqual({ status: Status.SERVING });
  node.failure = new NodeUnavailableError('noLeader', false);
  expect(await known.next()).toEqual({ status: Status.NOT_SERVING });
  node.failure = null;
  expect(await known.next()).toEqual({ status: Status.SERVING });
  Object.assign(node, { isShut: true });
  expect(await known.next()).toEqual({ status: Status.NOT_SERVING });
  expect([unknown.received, unknown.status]).toEqual([[{ status: Status.SERVICE_UNKNOWN }], null]);
});

test('a client that an operator has blocked can still open and keep gRPC Health/Watch streams', async () => {
  const { node, server, watch } = await serve();
  const before = watch();
  await before.next();
  server.sharing.limits.set({ client: '127.0.0.1', rate: 0, ttlMs: 600_000, version: 1 });
  expect(server.sharing.limits.blocks({ address: '127.0.0.1', certificate: null, user: null })).toBe(true);
  expect(await watch().next()).toEqual({ status: Status.SERVING });
  expect([before.status, server.sharing.report().active]).toEqual([null, []]);
  expect(node.meter.traffic(0).holdings ?? []).toEqual([]);
});

test('an open Health/Watch stream does not delay a shutdown', async () => {
  const { server, watch } = await serve();
  const stream = watch();
  await stream.next();
  await server.close(600_000);
  expect(await until('the end', () => stream.status)).toEqual({ code: 14, details: 'etcdserver: server stopped' });
});

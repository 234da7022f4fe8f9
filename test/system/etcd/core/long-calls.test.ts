/** Calls that scan the whole database may run for as long as their client waits. */
import { Client, credentials } from '@grpc/grpc-js';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';

/** A store that needs `steps` steps, each of which moves the clock by `stepMs`. */
async function slowStore(store: { steps: number; readonly stepMs: number }) {
  const node = new SingleMachinePort();
  const now = performance.now.bind(performance);
  let aheadMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + aheadMs);
  node.machine.sweep = () => {
    aheadMs += store.stepMs;
    return --store.steps > 0;
  };
  node.machine.hashAt = function* (revision) {
    if (revision === 0n) while (node.machine.sweep(1)) yield;
    return 0;
  };
  const server = createClientServer(node, null);
  const endpoint = `127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  const client = new Client(endpoint, credentials.createInsecure());
  onTestFinished(() => {
    clock.mockRestore();
    client.close();
    return server.close(0);
  });
  const same = (bytes: Buffer) => bytes;
  return {
    post: (name: string, init: RequestInit = {}) =>
      fetch(`http://${endpoint}/v3/maintenance/${name}`, { method: 'POST', ...init }),
    call: (name: string, withinMs: number) =>
      new Promise<string>((resolve) => {
        const options = { deadline: Date.now() + withinMs };
        client.makeUnaryRequest(`/etcdserverpb.Maintenance/${name}`, same, same, Buffer.alloc(0), options, (error) =>
          resolve(error?.details ?? 'done'),
        );
      }),
  };
}

test.for(['HashKV', 'Defragment'])("%s runs until its client's deadline, not just for 7 s", async (name) => {
  const store = { steps: 10, stepMs: 60_000 };
  const { call } = await slowStore(store);
  expect(await call(name, 3_600_000)).toBe('done');
  store.steps = 10;
  expect(await call(name, 300_000)).toBe('etcdserver: request timed out');
});

test('a defragmentation without a deadline runs until its client disconnects', async () => {
  const store = { steps: 1e12, stepMs: 1000 };
  const { post } = await slowStore(store);
  const leave = new AbortController();
  const endless = post('defragment', { signal: leave.signal }).catch(() => 'left');
  await vi.waitUntil(() => store.steps < 1e12 - 100, 10_000);
  leave.abort();
  expect(await endless).toBe('left');
  // Only one such call runs at a time.
  await vi.waitUntil(async () => (await post('hash', { body: '{"revision": 1}' })).ok, 10_000);
});

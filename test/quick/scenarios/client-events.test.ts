/** What a node counts for each client, with requests as client libraries send them. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createClientServer } from '../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../cluster-node/server/api/limits/server-limits.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../fixtures/until.ts';

let node: SingleMachinePort;
let server: ReturnType<typeof createClientServer>;
let port: number;

const send = (path: string, body: object, signal: AbortSignal | null = null) =>
  fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal });
const ask = async (path: string, body: object) => void (await (await send(path, body)).text());
const counted = () =>
  (node.meter.traffic(0).events ?? [])
    .flatMap(({ kind, prefix, count }) => (prefix ? `${kind} ${prefix} ${count}` : []))
    .sort();

function create(key: string, put: object, ...more: object[]) {
  const compare = [{ key: btoa(key), target: 'CREATE', create_revision: 0 }];
  return ask('kv/txn', { compare, success: [{ request_put: { key: btoa(key), ...put } }, ...more] });
}

beforeEach(async () => {
  node = new SingleMachinePort();
  server = createClientServer(node, null, defaultClientServerLimits);
  port = await server.listen({ host: '127.0.0.1', port: 0 });
  for (const ID of [1, 2]) await ask('lease/grant', { ID, TTL: 60 });
});
afterEach(() => server.close(10));

test("a node's client statistics count failed transaction comparisons, deletions and empty reads by key prefix", async () => {
  for (let attempt = 0; attempt < 3; attempt++) await create('app/a', {});
  await ask('kv/range', { key: btoa('app/a') });
  await ask('kv/deleterange', { key: btoa('app/a') });
  await ask('kv/range', { key: btoa('app/a') });
  await ask('kv/range', { key: btoa('app/'), range_end: btoa('app0') });
  expect(counted()).toEqual(['deletedKeys app/ 1', 'emptyReads app/ 2', 'failedComparisons app/ 2']);
  expect(node.meter.endSecond().figures).toMatchObject({ failedComparisons: 2, emptyReads: 2 });
  expect(node.meter.endSecond().figures).toMatchObject({ failedComparisons: 0, emptyReads: 0 });
});

test("a node's client statistics count failed attempts to take a single-key lock as contention, with the holder's revision", async () => {
  for (const lease of [1, 2, 2]) await create('locks/a', { lease });
  expect(counted()).toEqual(['busyLocks locks/ 2']);
  expect(node.meter.traffic(0).conflicts).toMatchObject([{ kind: 'heldLock', revision: 2, count: 2 }]);
});

test.for([
  {
    who: 'gives up',
    leases: [1, 2],
    expected: ['abandonedLockWaits jobs/ 1', 'busyLocks jobs/ 1', 'lockWaitSeconds jobs/ 1'],
  },
  {
    who: 'gets the lock',
    leases: [1, 2],
    isReleased: true,
    expected: ['busyLocks jobs/ 1', 'deletedKeys jobs/ 1', 'lockWaitSeconds jobs/ 1'],
  },
  { who: 'holds the lock itself', leases: [1], isReleased: true, expected: ['deletedKeys jobs/ 1'] },
  { who: 'stops watching its own lock', leases: [1], expected: [] },
  { who: 'stands for election', leases: [1, 2], value: btoa('me'), expected: [] },
])('a node counts lock waits correctly for a client that $who', async ({ leases, value, isReleased, expected }) => {
  const first = { key: btoa('jobs/'), range_end: btoa('jobs0'), limit: 1, sort_target: 'CREATE', sort_order: 'ASCEND' };
  for (const lease of leases) await create(`jobs/${lease}`, { lease, value }, { request_range: first });
  const gone = new AbortController();
  await send('watch', { create_request: { key: btoa('jobs/1') } }, gone.signal);
  await until('the watch', () => Promise.resolve(node.watches.size === 1));
  node.meter.endSecond();
  if (isReleased) await ask('kv/deleterange', { key: btoa('jobs/1') });
  gone.abort();
  await until('its end', () => Promise.resolve(node.watches.size === 0));
  node.meter.endSecond();
  expect(counted()).toEqual(expected);
});

/**
 * Ten times the size costs at most fifteen times the work, for every kind of call. Work is the number of blocks of the
 * node's code that V8 has executed, so the result does not depend on the machine.
 */
import { Session } from 'node:inspector/promises';
import { expect, test } from 'vitest';
import type { AnyClient, Json } from '../../../fixtures/etcd/any-call.ts';

// V8 counts only in code that is loaded afterwards.
const inspector = new Session();
inspector.connect();
await inspector.post('Profiler.enable');
await inspector.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
const { createClientServer } = await import('../../../../cluster-node/server/api/client-server.ts');
const { AnyClient: Client, base64, enableAuth } = await import('../../../fixtures/etcd/any-call.ts');
const { SingleMachinePort } = await import('../../../fixtures/etcd/single-machine-port.ts');

/** Since the last call. */
async function work(): Promise<number> {
  const { result } = await inspector.post('Profiler.takePreciseCoverage');
  const functions = result.filter(({ url }) => url.includes('/cluster-node/')).flatMap((script) => script.functions);
  return functions.flatMap(({ ranges }) => ranges).reduce((sum, { count }) => sum + count, 0);
}

interface Subject {
  readonly client: AnyClient;
  readonly port: InstanceType<typeof SingleMachinePort>;
  /** [0, 1, …, size - 1] */
  readonly numbers: readonly number[];
}

/** Prepares the node, and returns the call to measure. */
type Trial = (subject: Subject) => Promise<() => Promise<unknown>>;

const keyOf = (number: number, prefix = 'a/') => base64(`${prefix}${String(number).padStart(6, '0')}`);
const all = { key: base64('a/'), range_end: base64('a0') };
const putOf = (number: number, more: Json = {}) => ({ request_put: { key: keyOf(number), value: 'dg==', ...more } });

/** In nested lists of 40, which the limit on operations allows. */
function txnOf(ops: readonly Json[]): Json {
  if (ops.length <= 40) return { success: ops };
  const lists = Array.from({ length: Math.ceil(ops.length / 40) }, (_, at) => ops.slice(40 * at, 40 * at + 40));
  return txnOf(lists.map((success) => ({ request_txn: { success } })));
}

const fill = ({ client, numbers }: Subject, more?: Json) =>
  client.must('kv/txn', txnOf(numbers.map((at) => putOf(at, more))));
const txn =
  (ops: (number: number) => Json[]): Trial =>
  async ({ client, numbers }) =>
  () =>
    client.must('kv/txn', txnOf(numbers.flatMap(ops)));

const onKeys =
  (path: string, request: Json): Trial =>
  async (subject) => {
    await subject.client.must('lease/grant', { ID: 5, TTL: 600 });
    await fill(subject, { lease: 5 });
    return () => subject.client.must(path, request);
  };

const watched =
  (rangeOf: (number: number) => Json, change: (subject: Subject) => Promise<unknown>): Trial =>
  async (subject) => {
    await Promise.all(
      subject.numbers.map((at) => subject.client.answers('watch', { create_request: rangeOf(at) }).next()),
    );
    return () => change(subject);
  };

async function addUsers({ client, numbers }: Subject): Promise<void> {
  for (const at of numbers) await client.must('auth/user/add', { name: `user-${at}`, options: { no_password: true } });
}

/** Each has its usual size, and the trial. */
const trials: Record<string, [number, Trial]> = {
  'a transaction of puts': [120, txn((at) => [putOf(at)])],
  'a transaction of deletions and puts': [
    120,
    txn((at) => [{ request_delete_range: { key: keyOf(at, 'b/') } }, putOf(at)]),
  ],
  'a transaction of puts and ranges over them': [
    200,
    async ({ client, numbers }) =>
      () =>
        client.call('kv/txn', txnOf(numbers.flatMap((at) => [putOf(at), { request_range: { ...all, limit: 1 } }]))),
  ],
  nesting: [
    4,
    async ({ client, numbers }) =>
      () =>
        client.must(
          'kv/txn',
          numbers.reduce<Json>(
            (inner, at) => ({ success: [putOf(at), { request_txn: inner }], failure: [putOf(at)] }),
            {},
          ),
        ),
  ],
  'a range': [150, onKeys('kv/range', all)],
  'a sorted range': [150, onKeys('kv/range', { ...all, sort_target: 'VALUE', sort_order: 'DESCEND' })],
  'a comparison over a range': [150, onKeys('kv/txn', { compare: [{ ...all, target: 'VERSION', version: 1 }] })],
  'a deletion': [150, onKeys('kv/deleterange', { ...all, prev_kv: true })],
  'the keys of a lease': [150, onKeys('lease/timetolive', { ID: 5, keys: true })],
  'the end of a lease': [150, onKeys('lease/revoke', { ID: 5 })],
  'the hash': [150, onKeys('maintenance/hashkv', {})],
  'a watch from the past': [
    150,
    async (subject) => {
      await fill(subject);
      return async () => {
        for await (const answer of subject.client.answers('watch', { create_request: { ...all, start_revision: 1 } }))
          if ('events' in answer) break;
      };
    },
  ],
  'puts to as many watchers of a prefix each': [
    50,
    watched(
      (at) => ({ key: keyOf(at), range_end: keyOf(at + 1) }),
      (subject) => fill(subject),
    ),
  ],
  'a put to watchers of one prefix': [
    50,
    watched(
      () => all,
      ({ client }) => client.must('kv/put', putOf(1).request_put),
    ),
  ],
  'the list of leases': [
    100,
    async ({ client, port, numbers }) => {
      for (const at of numbers) await port.propose({ kind: 'leaseGrant', request: { ID: BigInt(at + 1), TTL: 600n } });
      return () => client.must('lease/leases');
    },
  ],
  'the list of users': [
    30,
    async (subject) => {
      await addUsers(subject);
      return () => subject.client.must('auth/user/list');
    },
  ],
  'puts on a lease with as many keys, by a user with as many permissions': [
    40,
    async (subject) => {
      const { client, numbers } = subject;
      await client.must('lease/grant', { ID: 5, TTL: 600 });
      await fill(subject, { lease: 5 });
      await enableAuth(client);
      const root = { token: await client.login('root', 'secret of root') };
      for (const at of numbers)
        await client.must(
          'auth/role/grant',
          { name: 'alice', perm: { key: keyOf(at, 'b/'), permType: 'WRITE' } },
          root,
        );
      const token = await client.login('alice', 'secret of alice');
      return () => client.must('kv/txn', txnOf(numbers.map((at) => putOf(at, { lease: 5 }))), { token });
    },
  ],
};

async function workAt(size: number, trial: Trial): Promise<number> {
  const port = new SingleMachinePort();
  const server = createClientServer(port, null);
  const endpoint = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  const client = new Client({ endpoint, tls: null });
  try {
    const call = await trial({ client, port, numbers: Array.from({ length: size }, (_, at) => at) });
    await work();
    await call();
    return await work();
  } finally {
    await server.close(10);
    client.close();
  }
}

/** The count covers the whole process, so work that is no part of the call can only add to it. */
const leastWorkAt = async (size: number, trial: Trial) =>
  Math.min(await workAt(size, trial), await workAt(size, trial));

test.for(Object.entries(trials))("a node's CPU work scales almost linearly for %s", async ([, [size, trial]]) => {
  const usual = await leastWorkAt(size, trial);
  expect(usual).toBeGreaterThan(size);
  expect((await leastWorkAt(10 * size, trial)) / usual).toBeLessThanOrEqual(15);
});

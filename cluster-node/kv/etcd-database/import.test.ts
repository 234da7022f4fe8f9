/** Files as etcd leaves them, imported into a machine. test/system/etcd does the same with a real etcd. */
import { expect, test } from 'vitest';
import { KeyValue } from '../../shared/contract/etcd/kv.ts';
import { RangeRequest } from '../../shared/contract/etcd/rpc.ts';
import { type EtcdDatabaseMetadata, etcdRevisionKey, etcdMetadataBuckets } from '../../shared/formats/etcd-buckets.ts';
import { etcdErrors } from '../errors.ts';
import { KeyValueMachine } from '../machine.ts';
import { writeBoltFile } from './bolt-writer.ts';
import { exportEtcdDatabase } from './export.ts';
import { importEtcdDatabase } from './import.ts';

const LEASE = 7587869470123456789n;
const FIRST_REVISION = 2;
/** One change for each revision. A key without a value is deleted. */
const CHANGES = ['old=1', 'often=1', 'gone=1', 'back=1', 'often=2', 'gone', 'back', 'back=2', 'often=3', 'new=1'];
const LAST_REVISION = FIRST_REVISION + CHANGES.length - 1;
const revisions = Array.from(CHANGES, (_, at) => FIRST_REVISION + at);

/** The live keys after a revision, in the order of a range. */
function pairsAt(revision: number): KeyValue[] {
  const live = new Map<string, KeyValue>();
  for (const [at, change] of CHANGES.slice(0, revision - FIRST_REVISION + 1).entries()) {
    const [key = '', value] = change.split('=');
    const modRevision = BigInt(FIRST_REVISION + at);
    const { createRevision = modRevision, version = 0n } = live.get(key) ?? {};
    const pair = { key: Buffer.from(key), createRevision, modRevision, version: version + 1n, lease: 0n };
    if (value === undefined) live.delete(key);
    else live.set(key, { ...pair, value: Buffer.from(value) });
  }
  return [...live.values()].sort((a, b) => Buffer.compare(a.key, b.key));
}

const history = revisions.map(
  (revision, at) =>
    pairsAt(revision).find(({ modRevision }) => modRevision === BigInt(revision)) ??
    KeyValue.create({ key: Buffer.from(CHANGES[at] ?? '') }),
);

/** Each chunk is valid only until the next. */
const joined = (chunks: Iterable<Uint8Array>) => Buffer.concat(Array.from(chunks, (chunk) => Buffer.from(chunk)));

function fileOf(pairs: readonly KeyValue[], state: Partial<EtcdDatabaseMetadata> = {}): Buffer {
  const auth = { isEnabled: false, revision: 1, users: [], roles: [] };
  const key = pairs.map((pair, at) => ({
    key: etcdRevisionKey(FIRST_REVISION + at, 0, pair.version === 0n),
    value: KeyValue.encode(pair).finish(),
  }));
  return joined(writeBoltFile({ ...etcdMetadataBuckets({ compactedUpTo: -1, leases: [], auth, ...state }), key }));
}

function imported(file: Buffer, keepsHistory = true): Promise<KeyValueMachine> {
  const read = (position: number, length: number) => file.subarray(position, position + length);
  return KeyValueMachine.restore(importEtcdDatabase({ bytes: file.length, read }, { keepsHistory }));
}

const plain = (pair: KeyValue) => ({ ...pair, key: Buffer.from(pair.key), value: Buffer.from(pair.value) });

function readAll(machine: KeyValueMachine, revision = 0) {
  const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), revision: BigInt(revision) };
  const result = machine.range({ ...RangeRequest.create(), ...all });
  return result.kind === 'error' ? result.error : result.response.kvs.map(plain);
}

function expectHistoryFrom(machine: KeyValueMachine, compactedUpTo: number): void {
  expect(machine.revision).toBe(LAST_REVISION);
  for (const revision of revisions)
    expect(readAll(machine, revision), `at revision ${revision}`).toEqual(
      revision < compactedUpTo ? etcdErrors.compacted : pairsAt(revision),
    );
}

test.for([-1, ...revisions])('importing etcd data compacted at %i keeps each key live then or later', async (at) => {
  const machine = await imported(fileOf(history, { compactedUpTo: at }));
  expectHistoryFrom(machine, at);
  const content = machine.openContent();
  expectHistoryFrom(await imported(joined(exportEtcdDatabase(content))), at);
  content.view.close();
});

test('importing an etcd database without its history keeps the live keys with their versions and revisions', async () => {
  expectHistoryFrom(await imported(fileOf(history), false), LAST_REVISION);
});

test("importing an etcd database keeps a revision that etcd's restore has bumped, and creates no key for it", async () => {
  const bumped = await imported(fileOf([...history, KeyValue.create()]));
  const compacted = await imported(fileOf(history, { compactedUpTo: 1000 }));
  expect([bumped.revision, compacted.revision]).toEqual([LAST_REVISION + 1, 1000]);
  for (const machine of [bumped, compacted]) expect(readAll(machine)).toEqual(pairsAt(LAST_REVISION));
});

test('a key imported from an etcd database keeps its lease, and has none if the lease is missing from the database', async () => {
  const pairs = history.slice(0, 2).map((pair, at) => Object.assign({}, pair, { lease: LEASE + BigInt(at) }));
  const leases = [{ id: LEASE, ttl: 60 }];
  const machine = await imported(fileOf(pairs, { leases }));
  expect(readAll(machine)).toMatchObject([{ key: Buffer.from('often'), lease: 0n }, { lease: LEASE }]);
  expect(machine.openContent().leases).toMatchObject(leases);
});

test('importing an etcd database keeps users and roles, and authentication stays enabled', async () => {
  const users = [{ name: Buffer.from('root'), password: Buffer.from('hash'), roles: ['root'], options: undefined }];
  const roles = [
    {
      name: Buffer.from('app'),
      keyPermission: [{ permType: 0 as const, key: Buffer.from('a'), rangeEnd: Buffer.from('b') }],
    },
  ];
  const { admin } = await imported(fileOf(history, { auth: { isEnabled: true, revision: 9, users, roles } }));
  expect(admin.auth.content()).toEqual({
    isEnabled: true,
    revision: 9,
    users: [{ name: 'root', passwordHash: 'hash', roles: ['root'] }],
    roles: [{ name: 'app', permissions: [{ type: 0, key: 'a', rangeEnd: 'b' }] }],
    signers: [],
  });
});

test('an import refuses a file that is not an etcd database', async () => {
  await expect(imported(joined(writeBoltFile({ other: [] })))).rejects.toThrow('it has no bucket "key"');
});

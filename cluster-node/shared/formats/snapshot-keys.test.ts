import { expect, it } from 'vitest';
import { firstConfiguration } from '../contract/cluster/configuration.ts';
import * as pb from '../contract/etcd/rpc.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { snapshotSource } from '../../server/clients/snapshot-source.ts';
import { SnapshotKeyReader } from './snapshot-keys.ts';

const LARGE = 'x'.repeat(200_000);
const put = (key: string, value: string): KvOperation => ({
  kind: 'put',
  request: pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }),
});
const remove = (key: string): KvOperation => ({
  kind: 'deleteRange',
  request: pb.DeleteRangeRequest.create({ key: Buffer.from(key) }),
});

function snapshotAfter(operations: readonly KvOperation[]): Buffer {
  const machine = new KeyValueMachine();
  for (const [at, operation] of operations.entries()) {
    const request = { origin: 1, boot: 1, sequence: at + 1 };
    machine.apply(at + 1, encodeCommand({ request, acknowledgedBelow: 0 }, operation));
  }
  const member = { memberSlot: 1, nodeId: 'n-aaaaaaaa', name: 'node-1', address: 'db1', peerPort: 1, clientPort: 2 };
  const { bytes } = snapshotSource(machine, { clusterId: 'c-aaaaaaaa', configuration: firstConfiguration([member]) });
  return Buffer.concat(Array.from(bytes, (chunk) => Buffer.from(chunk)));
}

const file = snapshotAfter([
  put('again', '1'),
  remove('again'),
  put('again', '2'),
  put('deleted', '1'),
  remove('deleted'),
  put('empty', '1'),
  put('empty', ''),
  put('large', LARGE),
]);

function read(bytes: Buffer, chunkBytes: number) {
  const pairs: string[][] = [];
  const reader = new SnapshotKeyReader((...pair) => pairs.push(pair.map((part) => Buffer.from(part).toString())));
  for (let at = 0; at < bytes.length; at += chunkBytes) reader.add(bytes.subarray(at, at + chunkBytes));
  return { pairs, isWhole: reader.isWhole };
}

it.each([7, 4096, 1 << 20])("each key's current value is read from a snapshot in chunks of %i bytes", (chunkBytes) => {
  const pairs = Object.entries({ again: '2', empty: '', large: LARGE });
  expect(read(Buffer.concat([file, Buffer.alloc(600)]), chunkBytes)).toEqual({ pairs, isWhole: true });
});

it("the reader that lists a snapshot's keys reports a truncated snapshot as incomplete", () => {
  expect(read(file.subarray(0, -100), 4096).isWhole).toBe(false);
});

it("the reader that lists a snapshot's keys reports whether the snapshot has authentication enabled", () => {
  const isOn = (bytes: Buffer) => {
    const reader = new SnapshotKeyReader(() => undefined);
    reader.add(bytes);
    return reader.isAuthEnabled;
  };
  const changes = [
    { verb: 'user add', user: 'root', passwordHash: null },
    { verb: 'user grant-role', user: 'root', role: 'root' },
    { verb: 'auth enable' },
  ] as const;
  const operations = changes.map((change): KvOperation => ({ kind: 'admin', request: change }));
  expect([file, snapshotAfter(operations.slice(0, 2)), snapshotAfter(operations)].map(isOn)).toEqual([
    false,
    false,
    true,
  ]);
});

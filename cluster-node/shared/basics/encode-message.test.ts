import { expect, test } from 'vitest';
import { encodeProtobufMessage } from './encode-message.ts';
import { PutRequest } from '../contract/etcd/rpc.ts';

const key = Buffer.from('k');
const small = PutRequest.create({ key, value: Buffer.from('v') });
const smallBytes = [0x0a, 1, 0x6b, 0x12, 1, 0x76];

test('each encoded protobuf message has its own memory, which later messages do not overwrite', () => {
  const first = encodeProtobufMessage(PutRequest, small);
  const large = encodeProtobufMessage(PutRequest, PutRequest.create({ key, value: new Uint8Array(1 << 20) }));
  const last = encodeProtobufMessage(PutRequest, small, Uint8Array.of(9, 8));
  expect(Array.from(first)).toEqual(smallBytes);
  expect(large).toHaveLength(3 + 4 + (1 << 20));
  expect(Array.from(last)).toEqual([9, 8, ...smallBytes]);
});

test('a protobuf message that fails to encode leaves no stray bytes in the next one', () => {
  const broken = PutRequest.create({ key, lease: 2n ** 64n });
  expect(() => encodeProtobufMessage(PutRequest, broken, Uint8Array.of(7))).toThrow('too large');
  expect(Array.from(encodeProtobufMessage(PutRequest, small))).toEqual(smallBytes);
});

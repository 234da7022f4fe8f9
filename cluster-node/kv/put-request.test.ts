import { expect, onTestFinished, test, vi } from 'vitest';
import { PutRequest } from '../shared/contract/etcd/rpc.ts';
import { decodePut, encodePut } from './put-request.ts';

const decodeGenerally = (bytes: Uint8Array) => PutRequest.decode(bytes);
/** At an offset, as in a command. */
const decodeQuickly = (bytes: Uint8Array) => decodePut(Buffer.concat([Buffer.from([0x0a, 1, 9]), bytes]), 3);

/** The decoded request in a comparable form, or the fact that it was refused. */
function outcome(decode: (bytes: Uint8Array) => PutRequest, bytes: Uint8Array): unknown {
  try {
    const { key, value, ...others } = decode(bytes);
    return { key: Buffer.from(key).toString('hex'), value: Buffer.from(value).toString('hex'), ...others };
  } catch {
    return 'refused';
  }
}

test('the hand-written codec for put requests matches the generated protobuf codec for valid, damaged and random requests', () => {
  let state = 2024;
  const random = (below: number) => {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0;
    return (state >>> 8) % below;
  };
  for (let round = 0; round < 3000; round++) {
    const request = PutRequest.create({
      key: new Uint8Array(random(200)).fill(round),
      value: new Uint8Array(random(2) ? random(20_000) : random(3)).fill(7),
      lease: BigInt(random(3) ? 0 : random(1000)),
      prevKv: random(9) === 0,
      ignoreLease: random(9) === 0,
    });
    const encoded = PutRequest.encode(request).finish();
    const isPlain = request.lease === 0n && !request.prevKv && !request.ignoreLease;
    const written = encodePut(request, 5)?.subarray(5);
    expect(written ? Buffer.compare(written, encoded) : null).toBe(isPlain ? 0 : null);
    expect(outcome(decodeQuickly, encoded)).toEqual(outcome(decodeGenerally, encoded));
    const damaged = Uint8Array.from(encoded.subarray(0, random(encoded.length + 1)));
    for (let flips = random(4); flips > 0 && damaged.length > 0; flips--)
      damaged[random(Math.min(8, damaged.length))] = random(256);
    expect(outcome(decodeQuickly, damaged), Buffer.from(damaged).toString('hex', 0, 40)).toEqual(
      outcome(decodeGenerally, damaged),
    );
    const short = Uint8Array.from(
      { length: random(12) },
      () => [0x0a, 0x12, 0x18, 0x80, random(256), 1, 0][random(7)] as number,
    );
    expect(outcome(decodeQuickly, short), Buffer.from(short).toString('hex')).toEqual(outcome(decodeGenerally, short));
  }
});

test.for([0, 1, 127, 128, 16_383, 16_384, 2 ** 21])(
  'a plain put of %i bytes is handled without the protobuf library',
  (length) => {
    const request = PutRequest.create({ key: Buffer.from('key'), value: Buffer.alloc(length, 7) });
    const encoded = PutRequest.encode(request).finish();
    expect(Buffer.compare(encodePut(request, 0) ?? Buffer.alloc(0), encoded)).toBe(0);
    const general = vi.spyOn(PutRequest, 'decode');
    onTestFinished(() => general.mockRestore());
    expect([Buffer.compare(decodeQuickly(encoded).value, request.value), general.mock.calls.length]).toEqual([0, 0]);
  },
);

test.for(['0a', '0a80', '0a0261', '0a818080800061', '0a80808080800161', '0affffffff0f61'])(
  'the hand-written put decoder reads a truncated or overlong length as the protobuf library does: %s',
  (hex) =>
    expect(outcome(decodeQuickly, Buffer.from(hex, 'hex'))).toEqual(outcome(decodeGenerally, Buffer.from(hex, 'hex'))),
);

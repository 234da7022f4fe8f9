import { expect, it } from 'vitest';
import { grpcCode } from '../../kv/errors.ts';
import { WatchRequest, WatchResponse } from '../../shared/contract/etcd/rpc.ts';
import { framedGrpcMessage } from '../../shared/formats/grpc-messages.ts';
import { SourceCallError } from './source-connection.ts';
import { createSourceWatch } from './source-watch.ts';

/** The source is at revision 9. */
function framed(revisions: readonly number[], fragment = false): Buffer {
  const events = revisions.map((at) => ({ kv: { modRevision: BigInt(at), value: Buffer.alloc(50 * at) } }));
  const response = WatchResponse.fromPartial({ header: { revision: 9n }, fragment, events });
  return framedGrpcMessage(WatchResponse.encode(response).finish());
}

/** Each call gets the next of the bodies. */
function sourceWith(...bodies: (readonly Buffer[] | Error)[]) {
  const askedForFragments: boolean[] = [];
  async function* body(_: string, request: Uint8Array) {
    const { requestUnion } = WatchRequest.decode(request);
    askedForFragments.push(requestUnion?.$case === 'createRequest' && requestUnion.value.fragment);
    const next = bodies.shift() ?? [];
    if (next instanceof Error) throw next;
    yield* next;
  }
  const watch = createSourceWatch({ unary: async () => new Uint8Array(0), connection: async () => ({ body }) });
  /** Such as "2,3;4;": a semicolon follows the events of a complete response. */
  async function read(): Promise<string> {
    let text = '';
    for await (const { events, fragment } of watch(2))
      text += events.map(({ kv }) => `${kv?.modRevision},`).join('') + (fragment ? '' : ';');
    return text.replaceAll(',;', ';');
  }
  return { watch, read, askedForFragments };
}

const chunksOf = (bytes: Buffer, size: number) =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => bytes.subarray(at * size, (at + 1) * size));

it.each([1, 2, 3, 7, 100, 1e6])(
  'the source watch yields each event once, and the end of each response, from chunks of %i bytes',
  async (size) => {
    const bytes = Buffer.concat([framed([2, 3]), framedGrpcMessage(Buffer.of()), framed([4, 4], true), framed([4, 5])]);
    const { read, askedForFragments } = sourceWith(chunksOf(bytes, size));
    expect([await read(), askedForFragments]).toEqual(['2,3;4,4,4,5;', [false]]);
  },
);

it("a standby's watch on its source cluster yields the first events of a response before the rest arrives, and throws if it is cut off", async () => {
  const { watch } = sourceWith([framed([2, 3, 4]).subarray(0, -1)]);
  const responses = watch(2)[Symbol.asyncIterator]();
  expect((await responses.next()).value).toMatchObject({ fragment: true, events: [{}, {}] });
  await expect(responses.next()).rejects.toThrow('cut off');
});

it("a standby's watch on its source cluster asks for fragmented responses after an oversized one, until it has caught up", async () => {
  const tooLarge = new SourceCallError('too large', grpcCode.resourceExhausted);
  const { read, askedForFragments } = sourceWith(tooLarge, [framed([8]), framed([9], true), framed([9]), framed([10])]);
  await expect(read()).rejects.toBe(tooLarge);
  expect([await read(), await read(), askedForFragments]).toEqual(['8;9,9;', '', [false, true, false]]);
});

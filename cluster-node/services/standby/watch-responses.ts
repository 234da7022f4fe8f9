/**
 * Decodes the responses of a watch while they arrive. One response may have gigabytes of events, and etcd needs quadratic
 * time to cut it into fragments. But Protobuf can be cut between any two fields, so the standby makes the fragments itself.
 */
import { WatchResponse } from '../../shared/contract/etcd/rpc.ts';
import { ByteQueue } from '../../shared/formats/byte-queue.ts';
import { GRPC_PREFIX_BYTES } from '../../shared/formats/grpc-messages.ts';

const WIRE_TYPES = { varint: 0, lengthDelimited: 2 };
/** Far above the largest key and value that a node stores. */
const MAX_FIELD_BYTES = 256 << 20;

/** `chunks`: the body of the call. Throws RangeError if that is malformed or cut off. */
export async function* watchResponsesIn(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<WatchResponse, void, void> {
  const queue = new ByteQueue();
  /** What is left of the present message, and how many bytes must be queued before anything more can be read. */
  let [leftBytes, neededBytes] = [0, GRPC_PREFIX_BYTES];
  let isFragment = false;
  for await (const chunk of chunks) {
    queue.push(chunk);
    while (queue.length >= neededBytes) {
      if (leftBytes === 0) {
        const prefix = Buffer.from(queue.take(GRPC_PREFIX_BYTES));
        if (prefix[0] !== 0) throw new RangeError('a response of the watch is compressed');
        [leftBytes, isFragment] = [prefix.readUInt32BE(1), false];
      }
      const bytes = queue.peek(Math.min(queue.length, leftBytes));
      const { wholeBytes, nextBytes } =
        bytes.length === leftBytes ? { wholeBytes: leftBytes, nextBytes: 0 } : cut(bytes);
      queue.skip(wholeBytes);
      leftBytes -= wholeBytes;
      neededBytes = leftBytes === 0 ? GRPC_PREFIX_BYTES : Math.min(nextBytes, leftBytes);
      if (wholeBytes === 0) continue;
      const response = WatchResponse.decode(bytes.subarray(0, wholeBytes));
      isFragment ||= response.fragment;
      yield { ...response, fragment: isFragment || leftBytes > 0 };
    }
  }
  if (leftBytes + queue.length > 0) throw new RangeError('the last response of the watch is cut off');
}

/** The size of the complete fields at the start, and the least size of the next field. */
function cut(bytes: Uint8Array): { wholeBytes: number; nextBytes: number } {
  let at = 0;
  /** Beyond the end, it reads one byte too many. */
  const varint = () => {
    for (let [value, unit] = [0, 1]; ; unit *= 128) {
      const byte = bytes[at++] ?? 0;
      value += (byte & 127) * unit;
      if (byte < 128) return value;
    }
  };
  for (let wholeBytes = 0; ; wholeBytes = at) {
    const type = varint() % 8;
    const value = at > bytes.length ? 0 : varint();
    if (type === WIRE_TYPES.lengthDelimited && at <= bytes.length) at += value;
    if ((type !== WIRE_TYPES.varint && type !== WIRE_TYPES.lengthDelimited) || at - wholeBytes > MAX_FIELD_BYTES)
      throw new RangeError('a response of the watch is malformed');
    if (at > bytes.length) return { wholeBytes, nextBytes: at - wholeBytes };
  }
}

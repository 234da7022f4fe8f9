/**
 * Encodes Protobuf messages. A writer's memory starts small and doubles as needed, so one writer is reused: that costs
 * a quarter of creating one for each message. This is safe because encoding is synchronous and never calls
 * `encodeProtobufMessage` again.
 */
import { BinaryWriter } from '@bufbuild/protobuf/wire';

interface Encoder<T> {
  encode(message: T, writer: BinaryWriter): BinaryWriter;
}

/** After a larger message the writer is replaced, so that its memory is freed. */
const KEPT_BYTES = 64 * 1024;

let writer = new BinaryWriter();

/** Returns a new buffer with `prefix` followed by the message. Throws the codec's error if the message cannot be encoded. */
export function encodeProtobufMessage<T>(codec: Encoder<T>, message: T, prefix?: Uint8Array): Uint8Array {
  let isClean = false;
  try {
    const bytes = codec.encode(message, prefix ? writer.raw(prefix) : writer).finish();
    isClean = bytes.length <= KEPT_BYTES;
    return bytes;
  } finally {
    if (!isClean) writer = new BinaryWriter();
  }
}

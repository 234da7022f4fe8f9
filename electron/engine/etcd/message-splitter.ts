/** Length of gRPC's message header: one byte says whether the message is compressed, four bytes contain its length. */
const PREFIX_BYTES = 5;
/** Maximum size of a message. A node's messages have about 64 KiB. */
const MAX_MESSAGE_BYTES = 4 << 20;

/**
 * Splits a stream into messages. Throws RangeError if a message is too long, compressed or incomplete, and any error of
 * the stream.
 */
export async function* messagesIn(chunks: AsyncIterable<Buffer>): AsyncGenerator<Uint8Array, void, void> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    while (rest.length >= PREFIX_BYTES) {
      const length = rest.readUInt32BE(1);
      if (rest[0] !== 0 || length > MAX_MESSAGE_BYTES)
        throw new RangeError('the data received is not a message of this call');
      const end = PREFIX_BYTES + length;
      if (rest.length < end) break;
      yield rest.subarray(PREFIX_BYTES, end);
      rest = rest.subarray(end);
    }
  }
  if (rest.length > 0) throw new RangeError('the last message is cut off');
}

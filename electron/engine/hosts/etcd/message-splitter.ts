/** Length of gRPC's message header: one byte says whether the message is compressed, four bytes contain its length. */
const PREFIX_BYTES = 5;
/** Maximum size of a message. */
const MAX_MESSAGE_BYTES = 4 << 20;

/**
 * Splits a stream into messages. Throws RangeError if a message is too long, compressed or incomplete, and any error of
 * the stream.
 */
export async function* messagesIn(chunks: AsyncIterable<Buffer>): AsyncGenerator<Uint8Array, void, void> {
  // Joined only when a header or a message is complete, so that a long message is copied once.
  let parts: Buffer[] = [];
  let [heldBytes, neededBytes] = [0, PREFIX_BYTES];
  for await (const chunk of chunks) {
    parts.push(chunk);
    heldBytes += chunk.length;
    if (heldBytes < neededBytes) continue;
    let rest = parts.length === 1 ? chunk : Buffer.concat(parts);
    for (neededBytes = frameBytes(rest); rest.length >= neededBytes; neededBytes = frameBytes(rest)) {
      yield rest.subarray(PREFIX_BYTES, neededBytes);
      rest = rest.subarray(neededBytes);
    }
    parts = rest.length === 0 ? [] : [rest];
    heldBytes = rest.length;
  }
  if (heldBytes > 0) throw new RangeError('the last message is cut off');
}

/** The size of the first message with its header, or that of a header while it is incomplete. */
function frameBytes(bytes: Buffer): number {
  if (bytes.length < PREFIX_BYTES) return PREFIX_BYTES;
  const length = bytes.readUInt32BE(1);
  if (bytes[0] !== 0 || length > MAX_MESSAGE_BYTES)
    throw new RangeError('the data received is not a valid message for this request');
  return PREFIX_BYTES + length;
}

/** The messages in the body of a gRPC call, as a client writes and reads them. */
export const GRPC_PREFIX_BYTES = 5;
const DEFAULT_MAX_MESSAGE_BYTES = 4 << 20;

export function framedGrpcMessage(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(GRPC_PREFIX_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, GRPC_PREFIX_BYTES);
  return frame;
}

/**
 * Splits a stream into messages. Throws RangeError if a message is too long, compressed or incomplete, and any error of
 * the stream.
 */
export async function* splitGrpcMessages(
  chunks: AsyncIterable<Buffer>,
  maxMessageBytes = DEFAULT_MAX_MESSAGE_BYTES,
): AsyncGenerator<Uint8Array, void, void> {
  // Joined only when a header or a message is complete, so that a long message is copied once.
  let parts: Buffer[] = [];
  let [heldBytes, neededBytes] = [0, GRPC_PREFIX_BYTES];
  for await (const chunk of chunks) {
    parts.push(chunk);
    heldBytes += chunk.length;
    if (heldBytes < neededBytes) continue;
    let rest = parts.length === 1 ? chunk : Buffer.concat(parts);
    for (
      neededBytes = frameBytes(rest, maxMessageBytes);
      rest.length >= neededBytes;
      neededBytes = frameBytes(rest, maxMessageBytes)
    ) {
      yield rest.subarray(GRPC_PREFIX_BYTES, neededBytes);
      rest = rest.subarray(neededBytes);
    }
    parts = rest.length === 0 ? [] : [rest];
    heldBytes = rest.length;
  }
  if (heldBytes > 0) throw new RangeError('the last message is cut off');
}

/** The size of the first message with its header, or that of a header while it is incomplete. */
function frameBytes(bytes: Buffer, maxMessageBytes: number): number {
  if (bytes.length < GRPC_PREFIX_BYTES) return GRPC_PREFIX_BYTES;
  const length = bytes.readUInt32BE(1);
  if (bytes[0] !== 0 || length > maxMessageBytes)
    throw new RangeError('the data received is not a valid message for this request');
  return GRPC_PREFIX_BYTES + length;
}

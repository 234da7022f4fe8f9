/**
 * gRPC's framing of messages in an HTTP/2 body (gRPC over HTTP/2, "Length-Prefixed-Message"): a byte that says whether the
 * message is compressed, its length in four bytes, the message.
 */
import { grpcCode } from '../../../../kv/errors.ts';
import { GrpcError } from './errors.ts';

const PREFIX_BYTES = 5;

/** The prefix followed by the message, which `tail` continues. */
export function grpcFrame(message: Uint8Array, tail?: Uint8Array): Buffer {
  const length = message.length + (tail?.length ?? 0);
  const framed = Buffer.allocUnsafe(PREFIX_BYTES + length);
  writePrefix(framed, length);
  framed.set(message, PREFIX_BYTES);
  if (tail !== undefined) framed.set(tail, PREFIX_BYTES + message.length);
  return framed;
}

/** The prefix followed by the start of a message whose tail is written separately. */
export function grpcFrameHead(start: Uint8Array, tailBytes: number): Buffer {
  return writePrefix(grpcFrame(start), start.length + tailBytes);
}

/** The prefix alone, for a message that is too large to copy and is written separately. */
export function grpcLengthPrefix(messageBytes: number): Buffer {
  return writePrefix(Buffer.allocUnsafe(PREFIX_BYTES), messageBytes);
}

function writePrefix(to: Buffer, messageBytes: number): Buffer {
  to[0] = 0;
  to.writeUInt32BE(messageBytes, 1);
  return to;
}

const nothing = Buffer.alloc(0);

/** Cuts a body that comes in chunks into messages of at most `maxMessageBytes`. */
export class GrpcFrameReader {
  readonly #maxMessageBytes: number;
  /** Bytes received but not read yet: a part of a chunk, or of `#memory`. */
  #unread: Buffer = nothing;
  #memory: Buffer = nothing;

  constructor(maxMessageBytes: number) {
    this.#maxMessageBytes = maxMessageBytes;
  }

  /** The unread bytes occupy at most twice this much memory, however they arrived. */
  get unreadBytes(): number {
    return this.#unread.length;
  }

  /** Call `next` afterwards to get the messages. */
  push(chunk: Buffer): void {
    if (this.#unread.length === 0) this.#unread = chunk;
    else this.#append(chunk);
  }

  /** The next complete message, or null. It may share memory with its chunk. Throws GrpcError. */
  next(): Uint8Array | null {
    const end = this.#endOfNext();
    if (end <= this.#unread.length) {
      const message = this.#unread.subarray(PREFIX_BYTES, end);
      this.#unread = end === this.#unread.length ? nothing : this.#unread.subarray(end);
      return message;
    }
    // An incomplete message must not keep alive the much larger chunk that it arrived in.
    if (this.#unread.length === 0) this.#unread = this.#memory = nothing;
    else if (this.#unread.buffer !== this.#memory.buffer || this.#unread.byteOffset > 0)
      this.#move(this.#unread.length);
    return null;
  }

  #append(chunk: Buffer): void {
    const length = this.#unread.length + chunk.length;
    const isOwn = this.#unread.buffer === this.#memory.buffer;
    if (!isOwn || this.#unread.byteOffset + length > this.#memory.length) {
      const end = this.#endOfNext();
      const roomy = 2 * this.#unread.length;
      this.#move(Math.max(length, end < length ? roomy : Math.min(end, roomy)));
    }
    const from = this.#unread.byteOffset;
    this.#memory.set(chunk, from + this.#unread.length);
    this.#unread = this.#memory.subarray(from, from + length);
  }

  /** Moves the unread bytes into a buffer of their own. */
  #move(bytes: number): void {
    this.#memory = Buffer.allocUnsafeSlow(bytes);
    this.#memory.set(this.#unread);
    this.#unread = this.#memory.subarray(0, this.#unread.length);
  }

  /** Infinity if the next message's length prefix is incomplete. */
  #endOfNext(): number {
    const unread = this.#unread;
    if (unread.length < PREFIX_BYTES) return Infinity;
    if (unread[0] !== 0) throw new GrpcError(grpcCode.unimplemented, 'grpc: compressed messages are not supported');
    const length = unread.readUInt32BE(1);
    if (length <= this.#maxMessageBytes) return PREFIX_BYTES + length;
    throw new GrpcError(
      grpcCode.resourceExhausted,
      `grpc: received message larger than max (${length} vs. ${this.#maxMessageBytes})`,
    );
  }
}

/** grpc-message: percent-encoded UTF-8, printable ASCII but "%" left as it is. */
export function encodeGrpcStatusMessage(text: string): string {
  return text.replace(/[^ -$&-~]+/gu, (part) =>
    Array.from(Buffer.from(part), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(''),
  );
}

const timeoutUnitsMs: Record<string, number> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/**
 * The gateway's header Grpc-Timeout in milliseconds. As in etcd, 0 means no deadline, and the number may have a sign and any
 * length. Throws GrpcError.
 */
export function parseGatewayTimeout(header = ''): number {
  if (header === '') return Infinity;
  const match = /^([+-]?\d{1,18})([HMSmun])$/.exec(header);
  if (match === null) throw new GrpcError(grpcCode.invalidArgument, `invalid grpc-timeout: ${header}`);
  return Number(match[1]) * (timeoutUnitsMs[match[2] ?? ''] ?? 1) || Infinity;
}

/** The header grpc-timeout in milliseconds. Infinity: it is absent. null: it is malformed. */
export function parseGrpcTimeout(header: string | undefined): number | null {
  if (header === undefined) return Infinity;
  const match = /^(\d{1,8})([HMSmun])$/.exec(header);
  return match ? Number(match[1]) * (timeoutUnitsMs[match[2] ?? ''] ?? 1) : null;
}

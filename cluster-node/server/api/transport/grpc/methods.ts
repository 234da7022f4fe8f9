/** The three kinds of gRPC methods, and what each sees of its call. */
import type { EtcdError } from '../../../../kv/errors.ts';

/** What the stages above the transport attach to each call. */
export interface CallContext {
  /** The transport only passes it on. */
  readonly caller: unknown;
  readonly counted: CallObserver;
}

/** Is told what happens to a call. Only the first of `succeeded`, `failed` and `closed` counts. */
export interface CallObserver {
  readonly startedAtMs: number;
  deadlineMs: number;
  received(bytes: number): void;
  sent(bytes: number): void;
  succeeded(): void;
  failed(error: EtcdError): void;
  /** The client has left. `timeoutMs` is its deadline. */
  closed(timeoutMs?: number): void;
}

/** A call reserves memory here before it buffers anything. */
export interface CallMemory {
  readonly takenBytes: number;
  /** Plenty is free. */
  readonly isAmple: boolean;
  /** Little is free. Long-lived streams leave the rest to other calls. */
  readonly isScarce: boolean;
  /** Returns false and takes nothing if there is no room. */
  take(bytes: number): boolean;
  /** Whether this many bytes could be taken now. */
  has(bytes: number): boolean;
  give(bytes: number): void;
  /** Gives back everything. Nothing can be taken afterwards. */
  close(): void;
}

export interface GrpcCallOf<C extends CallContext> {
  readonly caller: C['caller'];
  readonly counted: C['counted'];
  /** Milliseconds left for this call at its start, the caller's deadline bounded by the server's. */
  readonly timeoutMs: number;
  /** The client's own timeout, not capped by the server's: how long the call may be delayed. Default: `timeoutMs`. */
  readonly clientTimeoutMs?: number;
  /** False: the call must be refused instead of delayed. */
  readonly mayWait?: boolean;
  /** The memory that the call holds. */
  readonly room?: Pick<CallMemory, 'takenBytes'>;
  /**
   * Call this with the estimated size before building an answer that may be large. Returns false if the client's budget
   * cannot hold it or the client is gone. The bytes are returned when the stream closes.
   */
  readonly keepAnswer: (bytes: number) => boolean;
  /** Frees the memory of a request that only waits for its refusal. */
  readonly discard?: () => void;
}

export interface ChunkedResponseSink {
  /** The sink calls `ChunkedResponse.onDrained` when the chunk has been sent. */
  readonly write: (chunk: Buffer) => void;
  readonly end: () => void;
  readonly fail: (error: unknown) => void;
}

/** A response that is too large to build at once. Each chunk is built when the client has read the previous chunk. */
export interface ChunkedResponse {
  /** Size of the whole response in protobuf. */
  readonly bytes: number;
  send(format: 'protobuf' | 'json', sink: ChunkedResponseSink): void;
  onDrained(): void;
  /** Must be called however the call ends, and may be called again. */
  close(): void;
}

export type GrpcResponse = Uint8Array | ChunkedResponse;

/** One request, one response, both in protobuf. Throws or rejects with GrpcError. */
export type UnaryMethodOf<C extends CallContext> = (
  request: Uint8Array,
  call: GrpcCallOf<C>,
) => GrpcResponse | Promise<GrpcResponse>;

/** Yields answers until `next` returns null. `close` is called once, however the call ends. */
export interface StreamingResponseSource {
  /** An answer is valid until the next is requested. */
  readonly next: () => Uint8Array | null;
  /** A counter that changes whenever the node has done work for other calls. */
  readonly otherWork: () => number;
  readonly close: () => void;
}

/** Throws or rejects with GrpcError. */
export type StreamingMethodOf<C extends CallContext> = (
  request: Uint8Array,
  caller: C['caller'],
  counted: C['counted'],
) => Promise<StreamingResponseSource>;

/** A service's handler for one call. An error that it throws ends the call. */
export interface BidiHandler {
  onMessage(message: Uint8Array): void;
  /** All sent messages have left the send queue. */
  onDrained?(): void;
  /** The client has finished sending. The service ends the call once it has sent everything itself. */
  onEnd(): void;
  /** The call is over. Called once; no other callback follows. */
  onClose(): void;
}

/** The service's side of one call. */
export interface BidiStreamOf<C extends CallContext> {
  readonly caller: C['caller'];
  readonly counted: C['counted'];
  /** False once the call has ended or is ending. */
  readonly isOpen: boolean;
  /** The cost in bytes of the messages that the client has not read yet. */
  readonly unsentBytes: number;
  /** `tail` is the rest of the message. It may be sent without a copy, so it must not change. */
  send(message: Uint8Array, tail?: Uint8Array): void;
  end(): void;
  /** Ends the call with a GrpcError's status; any other error becomes an internal error. */
  fail(error: unknown): void;
  /** Like `fail`, but it frees the call's memory at once, even if the client does not read. */
  abort(error: unknown): void;
  /** The account for memory held while a request is in progress. */
  readonly room: CallMemory;
  /** The account for memory that the client may hold indefinitely. */
  readonly lastingRoom: CallMemory;
  /** Whether this many messages, with this total size, could be sent now. */
  hasRoomFor(messages: number, bytes: number): boolean;
}

export type BidiMethodOf<C extends CallContext> = (bidiCall: BidiStreamOf<C>) => BidiHandler;

/** Methods by path, such as "/etcdserverpb.KV/Put". */
export interface GrpcMethodsOf<C extends CallContext> {
  readonly methods: ReadonlyMap<string, UnaryMethodOf<C>>;
  readonly streams: ReadonlyMap<string, StreamingMethodOf<C>>;
  readonly bidiMethods: ReadonlyMap<string, BidiMethodOf<C>>;
}

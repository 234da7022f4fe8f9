/** All that the transport knows of the stages above it. request-pipeline.ts implements this for each connection. */
import type { EtcdError } from '../../../../kv/errors.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import type { CallContext, GrpcMethodsOf, CallMemory, BidiStreamOf } from './methods.ts';

export interface CallStages<C extends CallContext> extends GrpcMethodsOf<C> {
  readonly callerOf: (headers: RequestHeaders) => C['caller'];
  readonly beginCall: (path: string, headers: RequestHeaders, caller: C['caller']) => C['counted'];
  /** Returns why a call with these headers is refused outright, or null. */
  readonly refusalOf: (headers: RequestHeaders, path: string, caller: C['caller']) => EtcdError | null;
  /** Called first for every request, if its headers decide how much memory and time it may take. */
  readonly onHeaders?: (headers: RequestHeaders) => void;
  /** Whether a status page is withheld from this connection. */
  readonly hidesPage?: (path: string) => boolean;
  /** After `beginCall`, these are the resources of the call's client. */
  readonly connection: ConnectionResources;
  readonly openBidiCalls: BidiCallRegistry<C>;
  readonly maxMessageBytes: number;
  /** The timeout of a unary call that sets none, and the longest that is honoured. */
  readonly maxTimeoutMs: (path: string) => number;
}

export interface ConnectionResources {
  /** For memory that a call holds while a request is in progress. */
  openRoom(): CallMemory;
  /** The same for a bidirectional call of this method. */
  openStreamRoom(path: string): CallMemory;
  /** For memory that the client may hold indefinitely. */
  openLastingRoom(): CallMemory;
  readonly timeSlices: TaskScheduler;
  /** Few of the node's connections are free, and this client holds many. */
  readonly areConnectionsScarce: boolean;
}

export interface BidiCallRegistry<C extends CallContext> {
  /** Whether a new bidirectional call may begin with this memory. */
  admits(counted: C['counted'], room: CallMemory): boolean;
  /** The call has begun, but may still be refused before its first response. */
  isHeldBack(counted: C['counted']): boolean;
  add(stream: BidiStreamOf<C>, headers: RequestHeaders): void;
  delete(stream: BidiStreamOf<C>): void;
}

export interface TimeSlicedTask {
  /**
   * Processes at least one message, and more until `untilMs` (performance.now). Returns true if more may be waiting.
   */
  runSlice(untilMs: number): boolean;
}

/** Decides when the messages of a bidirectional call are processed. */
export interface TaskScheduler {
  /** The task may run before this returns. */
  schedule(task: TimeSlicedTask): void;
  delete(task: TimeSlicedTask): void;
}

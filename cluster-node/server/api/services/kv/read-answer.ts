/** Makes the answer to a Range, or to a transaction that only reads: whole if it is small, and otherwise in chunks. */
import { etcdErrors, grpcCode } from '../../../../kv/errors.ts';
import type { KeyValueMachine } from '../../../../kv/machine.ts';
import { protobufFieldHeader, KeyValueEncoder } from '../../../../kv/pair-encoding.ts';
import { keyValuesBytes, keyValuesOf, revisionHeader } from '../../../../kv/range.ts';
import type { RangeRead, KvReadResult, ReadTransaction, KvReadSteps } from '../../../../kv/reading.ts';
import { KEYS_PER_WORK_STEP, type WorkSteps } from '../../../../kv/steps.ts';
import type { VersionRef } from '../../../../kv/versions.ts';
import type { KeyedClient } from '../../../../monitoring/metrics/clients/counted-call.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import { KeyValue } from '../../../../shared/contract/etcd/kv.ts';
import {
  type RangeRequest,
  RangeResponse,
  type ResponseHeader,
  type ResponseOp,
  type TxnRequest,
  TxnResponse,
} from '../../../../shared/contract/etcd/rpc.ts';
import type { GrpcCall } from '../../identity/identified-call.ts';
import { runStepsDeferred } from '../../limits/step-scheduler.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';
import type { GrpcResponse } from '../../transport/grpc/methods.ts';
import { HTTP2_BULK_WRITE_BYTES } from '../../transport/http2/output-memory.ts';
import type { EtcdResponseHeaders } from '../basics/etcd-ids.ts';
import { ChunkedAnswer } from './chunked-answer.ts';

/** A chunk ends with the pair that fills it to this size. It should then still fit into one write to the socket. */
const CHUNK_BYTES = HTTP2_BULK_WRITE_BYTES - 16 * 1024;
/** A smaller answer is built at once. */
const LONG_BYTES = 128 * 1024;
/** Pairs measured per step. Measuring a pair takes several times as long as finding it. */
const PAIRS_MEASURED = KEYS_PER_WORK_STEP / 8;
/** What gRPC's libraries can receive, and etcd's limit. */
const MAX_ANSWER_BYTES = 2 ** 31 - 1;
/** How long a read may hold back compaction, so that a very slow client cannot make the store grow without limit. */
const HOLDS_BACK_MS = 5 * 60_000;
/** Memory for each version that a read names, with the copy for sorting. */
const REF_BYTES = 16;
/** Upper bound on an answer, nested or not, besides its pairs. */
const RESPONSE_BYTES = 64;
/** Numbers of protobuf fields: TxnResponse.responses, and the cases of ResponseOp. */
const RESPONSES = 3;
const OP = { range: 1, txn: 4 };

interface ReadDeps {
  readonly machine: KeyValueMachine;
  readonly headers: EtcdResponseHeaders;
  readonly call: Pick<GrpcCall, 'keepAnswer' | 'counted'>;
}

/** Like `answerTransaction`, throws or rejects with GrpcError. */
export function answerRange(deps: ReadDeps, request: RangeRequest): GrpcResponse | Promise<GrpcResponse> {
  if (request.rangeEnd.length > 0)
    return runStepsDeferred(
      answerInSteps(deps, (reading) => reading.range(request)),
      deps.call.counted.who,
    );
  // Most reads ask for one key, and need neither steps nor a view of the store.
  const result = deps.machine.range(request);
  if (result.kind === 'error') throwEtcdError(result.error);
  if (result.response.count === 0n) deps.call.counted.note('emptyReads');
  if (!deps.call.keepAnswer(keyValuesBytes(result.response.kvs))) throwEtcdError(etcdErrors.tooManyRequests);
  return encodeProtobufMessage(RangeResponse, deps.headers.complete(result.response));
}

export function answerTransaction(deps: ReadDeps, request: TxnRequest): GrpcResponse | Promise<GrpcResponse> {
  return runStepsDeferred(
    answerInSteps(deps, (reading) => reading.transaction(request)),
    deps.call.counted.who,
  );
}

function* answerInSteps(
  { machine, headers, call }: ReadDeps,
  begin: (reading: ReadTransaction) => KvReadSteps,
): WorkSteps<GrpcResponse> {
  // This also ends the read when the client has left.
  const keep = (bytes: number) => void (call.keepAnswer(bytes) || throwEtcdError(etcdErrors.tooManyRequests));
  const reading = machine.openReading((refs) => keep(refs * REF_BYTES));
  let answer: GrpcResponse | null = null;
  try {
    const read = yield* begin(reading);
    if (read.kind === 'error') throwEtcdError(read.error);
    if (read.kind === 'range' && read.count === 0) call.counted.note('emptyReads');
    const writer = new AnswerWriter(reading, keep);
    yield* writer.measure(read);
    answer = writer.answer(read, headers.at(BigInt(reading.revision)), call.counted.who);
    return answer;
  } finally {
    if (!(answer instanceof ChunkedAnswer)) reading.close();
  }
}

/** The pairs of one chunk, by their indexes in the range's result. */
interface Chunk {
  readonly read: RangeRead;
  readonly from: number;
  readonly end: number;
  /** The size when encoded as protobuf. */
  readonly length: number;
}

class AnswerWriter {
  readonly #reading: ReadTransaction;
  readonly #keep: (bytes: number) => void;
  readonly #chunks = new Map<RangeRead, Chunk[]>();
  #pairsBytes = 0;
  #largestChunk = 0;
  #holdsBackSinceMs: number | null = null;

  constructor(reading: ReadTransaction, keep: (bytes: number) => void) {
    this.#reading = reading;
    this.#keep = keep;
  }

  /** Splits the pairs into chunks. */
  *measure(read: KvReadResult): WorkSteps<void> {
    this.#keep(RESPONSE_BYTES);
    if (read.kind === 'txn') {
      for (const one of read.reads) yield* this.measure(one);
      return;
    }
    const { refs } = read;
    const encoder = this.#encoderOf(read);
    const chunks: Chunk[] = [];
    for (let end = 1, from = 0, length = 0; end <= refs.length; end++) {
      length += encoder.bytesOf(refs[end - 1] as VersionRef);
      if (end % PAIRS_MEASURED === 0) yield;
      if (length < CHUNK_BYTES && end < refs.length) continue;
      chunks.push({ read, from, end, length });
      this.#pairsBytes += length;
      this.#largestChunk = Math.max(this.#largestChunk, length);
      [from, length] = [end, 0];
    }
    this.#chunks.set(read, chunks);
  }

  answer(read: KvReadResult, header: ResponseHeader, owner: KeyedClient): GrpcResponse {
    if (this.#pairsBytes < LONG_BYTES) {
      this.#keep(this.#pairsBytes);
      return encoded(this.#response(read, header, true));
    }
    const parts = this.#protobufParts(read, header);
    const bytes = lengthOf(parts);
    if (bytes > MAX_ANSWER_BYTES) {
      const message = `grpc: trying to send message larger than max (${bytes} vs. ${MAX_ANSWER_BYTES})`;
      throwEtcdError({ code: grpcCode.resourceExhausted, message });
    }
    this.#keep(this.#largestChunk);
    const close = () => this.#reading.close();
    return new ChunkedAnswer({
      owner,
      bytes,
      close,
      protobuf: () => this.#failIfHeldTooLong(this.#protobuf(parts)),
      json: () => this.#failIfHeldTooLong(this.#json(read, header)),
    });
  }

  *#failIfHeldTooLong(chunks: Iterable<Buffer>): Generator<Buffer, void> {
    for (const chunk of chunks) {
      if (this.#reading.holdsBackCompaction) this.#holdsBackSinceMs ??= performance.now();
      if (performance.now() - (this.#holdsBackSinceMs ?? Infinity) > HOLDS_BACK_MS)
        throwEtcdError(etcdErrors.compacted);
      yield chunk;
    }
  }

  /** Without `isWhole`, the pairs and the nested responses are left out. */
  #response(read: KvReadResult, header: ResponseHeader, isWhole: boolean): Response {
    if (read.kind === 'range') {
      const kvs = isWhole ? keyValuesOf(this.#reading.versions, read.refs, read.keysOnly) : [];
      return { $case: 'responseRange', value: { header, kvs, more: read.more, count: BigInt(read.count) } };
    }
    const responses = isWhole
      ? read.reads.map((one) => ({ response: this.#response(one, this.#nestedHeader(one), true) }))
      : [];
    return { $case: 'responseTxn', value: { header, succeeded: read.succeeded, responses } };
  }

  /** As in etcd, a nested transaction has no revision. */
  #nestedHeader({ kind }: KvReadResult): ResponseHeader {
    return revisionHeader(kind === 'range' ? this.#reading.revision : 0);
  }

  /** Encodes the repeated field after all other fields, which is valid because protobuf allows any field order. */
  #protobufParts(read: KvReadResult, header: ResponseHeader): (Buffer | Chunk)[] {
    const rest = Buffer.from(encoded(this.#response(read, header, false)));
    if (read.kind === 'range') return [rest, ...(this.#chunks.get(read) ?? [])];
    const nested = read.reads.flatMap((one) => {
      const parts = this.#protobufParts(one, this.#nestedHeader(one));
      const op = protobufFieldHeader(OP[one.kind], lengthOf(parts));
      return [protobufFieldHeader(RESPONSES, op.length + lengthOf(parts)), op, ...parts];
    });
    return [rest, ...nested];
  }

  *#protobuf(parts: readonly (Buffer | Chunk)[]): Generator<Buffer, void> {
    // One buffer is enough: each chunk is sent before the next is built.
    const memory = Buffer.allocUnsafe(this.#largestChunk);
    for (const part of parts)
      yield 'read' in part
        ? this.#encoderOf(part.read).encode(part.read.refs.slice(part.from, part.end), memory.subarray(0, part.length))
        : part;
  }

  *#json(read: KvReadResult, header: ResponseHeader): Generator<Buffer, void> {
    const { $case, value } = this.#response(read, header, false);
    const rest = JSON.stringify($case === 'responseRange' ? RangeResponse.toJSON(value) : TxnResponse.toJSON(value));
    const items = read.kind === 'range' ? (this.#chunks.get(read) ?? []) : read.reads;
    if (items.length === 0) return yield Buffer.from(rest);
    let before = `${rest.slice(0, -1)},"${read.kind === 'range' ? 'kvs' : 'responses'}":[`;
    for (const item of items) {
      if ('read' in item) yield Buffer.from(`${before}${this.#pairsAsJson(item)}`);
      else {
        yield Buffer.from(`${before}{"response_${item.kind}":`);
        yield* this.#json(item, this.#nestedHeader(item));
        yield Buffer.from('}');
      }
      before = ',';
    }
    yield Buffer.from(']}');
  }

  #pairsAsJson({ read, from, end }: Chunk): string {
    const pairs = keyValuesOf(this.#reading.versions, read.refs.slice(from, end), read.keysOnly);
    return JSON.stringify(pairs.map((pair) => KeyValue.toJSON(pair))).slice(1, -1);
  }

  #encoderOf({ keysOnly }: RangeRead): KeyValueEncoder {
    return new KeyValueEncoder(this.#reading.versions, keysOnly);
  }
}

type Response = Extract<ResponseOp['response'], { $case: 'responseRange' | 'responseTxn' }>;

function encoded({ $case, value }: Response): Uint8Array {
  return $case === 'responseRange'
    ? encodeProtobufMessage(RangeResponse, value)
    : encodeProtobufMessage(TxnResponse, value);
}

function lengthOf(parts: readonly { readonly length: number }[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}

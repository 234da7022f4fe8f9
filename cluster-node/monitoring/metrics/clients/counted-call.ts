/** One call, from its headers to its end. The transport and the method say what happens, and the meter counts it. */
import { authErrors, type EtcdError, etcdErrors, grpcCode } from '../../../kv/errors.ts';
import type { CallOutcome, Client } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientEventKind } from '../../../shared/contract/clients/client-events.ts';
import type { RejectionReason } from '../../../shared/contract/clients/serving.ts';
import type { TxnRequest } from '../../../shared/contract/etcd/rpc.ts';
import { WRITE_METHODS } from './failure-series.ts';
import type { GrpcMethodMeter } from './method-meter.ts';
import type { UsedKeys } from './used-folders.ts';

/** A client that leaves after this long has given up waiting, whatever deadline it named. */
const GIVEN_UP_MS = 1000;
/** A call that is cancelled after this share of its deadline has timed out: the client's timer started before the node's. */
const DEADLINE_SHARE = 0.8;
/** etcd gives these errors the gRPC code of another outcome. Like its clients, this table goes by the message. */
const byError = new Map<string, CallOutcome>([
  [etcdErrors.requestTooLarge.message, 'tooLarge'],
  [etcdErrors.writeReadsTooMuch.message, 'tooLarge'],
  [etcdErrors.noSpace.message, 'noSpace'],
  [etcdErrors.tooManyRequests.message, 'overloaded'],
  [etcdErrors.noRoom.message, 'overloaded'],
  [etcdErrors.timeout.message, 'timedOut'],
  [etcdErrors.timeoutLeaderLost.message, 'timedOut'],
  [etcdErrors.timeoutConnectionLost.message, 'timedOut'],
  [authErrors.userEmpty.message, 'unauthenticated'],
  [authErrors.failed.message, 'unauthenticated'],
  [authErrors.noPasswordUser.message, 'unauthenticated'],
  [authErrors.permissionDenied.message, 'denied'],
  [authErrors.full.message, 'rejected'],
]);

const byCode = new Map<number, CallOutcome>([
  [grpcCode.cancelled, 'cancelled'],
  [grpcCode.deadlineExceeded, 'timedOut'],
  [grpcCode.permissionDenied, 'denied'],
  [grpcCode.resourceExhausted, 'tooLarge'],
  [grpcCode.internal, 'internal'],
  [grpcCode.unavailable, 'unavailable'],
  [grpcCode.dataLoss, 'internal'],
  [grpcCode.unauthenticated, 'unauthenticated'],
]);

const rejections = new Map<string, RejectionReason>([
  [etcdErrors.tooManyOps.message, 'oversizedTransaction'],
  [etcdErrors.compacted.message, 'compacted'],
  [etcdErrors.futureRevision.message, 'futureRevision'],
  [etcdErrors.leaseNotFound.message, 'leaseNotFound'],
  [etcdErrors.keyNotFound.message, 'keyNotFound'],
  [etcdErrors.duplicateKey.message, 'duplicateKey'],
]);

/** The other messages of rejected requests may quote a key or a value. */
const fixedMessages = new Set([...Object.values(etcdErrors), ...Object.values(authErrors)].map((one) => one.message));
const GAVE_UP = 'the client gave up waiting';

/** A stage refuses or delays a call on purpose, but the client gets another status or leaves before it gets any. */
export interface DeliberateRefusal {
  readonly outcome: 'turnedAway' | 'unauthenticated';
  readonly error: string;
  /** The client that the caller claims to be. */
  readonly who?: KeyedClient | undefined;
}

/** A client with its `clientKey`. */
export interface KeyedClient {
  readonly key: string;
  readonly client: Client;
  /** The client's open watches, if it has an account at the client port. */
  watches?: number;
  /** The client is a Kubernetes API server. */
  isKubernetes?: boolean;
}

/** The client and the keys that an event is about. */
export type ClientEventSubject = Pick<MeteredCall, 'who' | 'prefix'>;

export type KeyedRequest = (UsedKeys & { readonly prevKv?: boolean }) | TxnRequest;

export interface CallMetricsSink {
  onEvent(kind: ClientEventKind, subject: ClientEventSubject, count?: number): void;
  nowMs(): number;
  /** Adds the call's bytes, and its outcome unless that is null. */
  count(call: MeteredCall, outcome: CallOutcome | null, nowMs: number): void;
}

export class MeteredCall {
  readonly method: GrpcMethodMeter;
  who: KeyedClient;
  /** The number of calls on its connection so far, including this one. */
  readonly ordinal: number;
  /** When the call arrived, or when a limit admitted it. */
  startedAtMs: number;
  /** The prefix of the keys that the call is about now. */
  prefix: string | null = null;
  /** All keys for which the current request needs a permission. */
  keys: KeyedRequest | null = null;
  /** The call has the token of a login with a password. */
  hasToken = false;
  /** The call is now sending watch events, so its client counts as served. */
  isDelivering = false;
  /** The call changes keys. A transaction counts as a write until it is known to be read-only. */
  isWrite: boolean;
  /** The call is the read of `etcdctl endpoint health`. It may be denied, and is meant to fail at a closed cluster. */
  isHealthCheck = false;
  /** The call is a Range that found no key. */
  isEmptyRead = false;
  /** The lowest `maxTxnOps` that admits the call. 0: it is not a transaction. */
  txnOps = 0;
  /** An operator's limit delays or refuses the current request. */
  isLimited = false;
  /** The revision at which the call compacts the history. null: it is not a compaction. */
  compactsAt: number | null = null;
  /** Why the current request was rejected. undefined: it was not, or its error has no reason of its own. */
  rejection: RejectionReason | undefined = undefined;
  /** The message of the current request's failure. It has no key or value. */
  error: string | undefined = undefined;
  /** If the call does not succeed, it counts as this refusal. */
  refusal: DeliberateRefusal | null = null;
  /** Bytes that the meter has not counted yet. */
  receivedBytes = 0;
  sentBytes = 0;
  /** The next four members implement `ClientCall` (server/api/backend/backend.ts). */
  departure: 'cancelled' | 'timedOut' | null = null;
  deadlineMs = Number.POSITIVE_INFINITY;
  proposal = 0;
  onDeparture: ((proposal: number) => void) | null = null;
  /** null: the call has ended, or is a probe. */
  #sink: CallMetricsSink | null;

  constructor(sink: CallMetricsSink | null, method: GrpcMethodMeter, who: KeyedClient, ordinal = Infinity) {
    this.#sink = sink;
    this.method = method;
    this.who = who;
    this.ordinal = ordinal;
    this.isWrite = WRITE_METHODS.has(method.name);
    this.startedAtMs = sink?.nowMs() ?? 0;
    if (sink !== null) method.started += 1;
  }

  /** False for a probe, and once the client has left. */
  get counts(): boolean {
    return this.#sink !== null;
  }

  /** Ends a limit's delay, which is intended and so does not count as the cluster's latency. */
  admitted(): void {
    this.note('delayedCalls');
    this.isLimited = false;
    this.startedAtMs = this.#sink?.nowMs() ?? this.startedAtMs;
  }

  received(bytes: number): void {
    this.receivedBytes += bytes;
    if (!this.method.isTimed) this.#count(null);
  }

  sent(bytes: number): void {
    this.sentBytes += bytes;
    if (!this.method.isTimed) this.#count(null);
  }

  /** A request within a stream, such as a new watcher or a renewal, counts like a call. null: it succeeded. */
  answered(error: EtcdError | null): void {
    this.#count(error === null ? 'ok' : this.#takeError(error));
    this.isLimited = false;
    this.rejection = this.error = undefined;
  }

  note(kind: ClientEventKind, count = 1): void {
    if (kind === 'emptyReads') this.isEmptyRead = true;
    this.#sink?.onEvent(kind, this, count);
  }

  /** Negative for watches that have ended. */
  addWatches(count: number): void {
    if (this.who.watches !== undefined) this.who.watches += count;
  }

  /** Only the first of `succeeded`, `failed` and `closed` counts. */
  succeeded(): void {
    // A bidirectional stream gets no outcome of its own, because its requests were already counted.
    this.#end(grpcCode.ok, this.method.type === 'bidi_stream' ? null : 'ok');
  }

  failed(error: EtcdError): void {
    // A stopping node redirects its streams to another node.
    const isSentOn = !this.method.isTimed && error.message === etcdErrors.stopped.message;
    const outcome = this.#takeError(error);
    this.#end(error.code, this.#takeRefusal() ?? (isSentOn ? 'cancelled' : outcome));
  }

  /** The client has left. `timeoutMs` is its deadline. */
  closed(timeoutMs = Number.POSITIVE_INFINITY): void {
    if (this.#sink === null) return;
    const waitedMs = this.#sink.nowMs() - this.startedAtMs;
    const isLate = this.method.isTimed && waitedMs >= Math.min(GIVEN_UP_MS, DEADLINE_SHARE * timeoutMs);
    if (this.method.isTimed && !this.isLimited && this.refusal === null) this.note('abandonedCalls');
    this.departure = isLate ? 'timedOut' : 'cancelled';
    this.error = GAVE_UP;
    this.#end(isLate ? grpcCode.deadlineExceeded : grpcCode.cancelled, this.#takeRefusal() ?? this.departure);
    this.onDeparture?.(this.proposal);
  }

  #takeError(error: EtcdError): CallOutcome {
    const outcome = callOutcomeOf(error);
    this.rejection = rejections.get(error.message);
    this.error = outcome === 'rejected' && !fixedMessages.has(error.message) ? undefined : error.message;
    return outcome;
  }

  #takeRefusal(): CallOutcome | undefined {
    if (this.refusal === null) return undefined;
    this.who = this.refusal.who ?? this.who;
    this.error = this.refusal.error;
    return this.refusal.outcome;
  }

  #end(code: number, outcome: CallOutcome | null): void {
    if (this.#sink === null) return;
    const { handled } = this.method;
    handled[code] = (handled[code] ?? 0) + 1;
    this.#count(outcome);
    this.#sink = null;
  }

  #count(outcome: CallOutcome | null): void {
    this.#sink?.count(this, outcome !== null && this.isLimited ? 'limited' : outcome, this.#sink.nowMs());
    this.receivedBytes = this.sentBytes = 0;
  }
}

/** Sorts the statuses that calls end with into outcomes. */
function callOutcomeOf(error: EtcdError): CallOutcome {
  if (error.isMalformed) return 'rejected';
  return byError.get(error.message) ?? byCode.get(error.code) ?? 'rejected';
}

/**
 * etcdserverpb.Watch: many watchers on one stream, each with a number. Events come from this node's own state as slots
 * are applied, so a node that is cut off reports late, but never wrongly and never twice.
 */
import type { PermissionCheck } from '../../../../kv/admin/rights.ts';
import { type EtcdError, etcdErrors, formatGrpcStatus, grpcCode } from '../../../../kv/errors.ts';
import type { KeyChange } from '../../../../kv/key-change.ts';
import { isOpenEndedRange, type KeyRange } from '../../../../kv/store.ts';
import type { VersionStore } from '../../../../kv/versions.ts';
import type { Watcher } from '../../../../kv/watches.ts';
import { prefixOfKey } from '../../../../monitoring/metrics/clients/prefix.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import { isKubeApiServerWatch } from '../../../../shared/contract/clients/kubernetes.ts';
import { Event_EventType as EventType } from '../../../../shared/contract/etcd/kv.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { LockWaitTracker } from '../../accounting/lock-waits.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { BidiMethod, BidiStream } from '../../identity/identified-call.ts';
import type { RateLimitGate } from '../../limits/rate-limit-gate.ts';
import type { BidiHandler } from '../../transport/grpc/methods.ts';
import { EtcdResponseHeaders } from '../basics/etcd-ids.ts';
import { methodsOf } from '../basics/unary-method.ts';
import { shouldBatchEvents, WatchEventBuffer, type WatchEventRecipient } from './watch-event-buffer.ts';
import {
  emptyWatchResponse,
  WATCH_RESPONSE_OVERHEAD_BYTES,
  WatchEventBatchCache,
  type WatchEventOptions,
} from './watch-events.ts';
import { type WatchRequest, WatchRequestQueue } from './watch-requests.ts';

/**
 * Beyond this, a client gets no more events until it has read the queued ones. The events that it missed are then read
 * from the history.
 */
const MAX_UNSENT_BYTES = 1024 * 1024;
/** Like `MAX_UNSENT_BYTES`, for the events that a stream holds back for batching. The stream's watchers share this memory. */
const MAX_HELD_BYTES = 8 * 1024 * 1024;
/** A watcher is cancelled if a batch of its events exceeds this size. One revision may delete millions of keys. */
const MAX_NEWS_BYTES = 64 * 1024 * 1024;
/** Approximate memory of a watcher besides its keys. */
const WATCHER_BYTES = 1024;
/** Stands for all watchers of a stream, and for a watcher that could not be created. */
const NO_WATCH_ID = -1n;

const everythingFrom = new Uint8Array(1);

/** `progressMs`: interval of progress notifications to idle watchers that request them. */
export function watchMethods(
  backend: ClientApiBackend,
  progressMs: number,
  delays: RateLimitGate['delaysWatch'] = () => false,
): [string, BidiMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  const batches = new WatchEventBatchCache(headers);
  const lockWaits = new LockWaitTracker(backend);
  return methodsOf<BidiMethod>('etcdserverpb.Watch', {
    Watch: (bidiCall) => new WatchStream({ backend, headers, batches, lockWaits, bidiCall, progressMs, delays }),
  });
}

interface WatchStreamDeps {
  readonly backend: ClientApiBackend;
  readonly headers: EtcdResponseHeaders;
  readonly batches: WatchEventBatchCache;
  readonly lockWaits: LockWaitTracker;
  readonly bidiCall: BidiStream;
  readonly progressMs: number;
  readonly delays: RateLimitGate['delaysWatch'];
}

type StreamDeps = WatchStreamDeps & { readonly held: WatchEventBuffer };

class WatchStream implements BidiHandler {
  readonly #deps: StreamDeps;
  readonly #watchers = new Map<bigint, StreamWatcher>();
  readonly #progress: NodeJS.Timeout;
  readonly #requests: WatchRequestQueue;
  #nextId = 0n;
  #isProgressAskedFor = false;
  #isProgressDue = false;
  #hasClientEnded = false;

  constructor(deps: WatchStreamDeps) {
    const held = new WatchEventBuffer({ bidiCall: deps.bidiCall, onRoundEnded: () => this.#sendProgressSoon() });
    this.#deps = { ...deps, held };
    this.#requests = new WatchRequestQueue({
      ...deps,
      watchers: this.#watchers,
      handle: (request) => {
        this.#handle(request);
        this.#endSoonIfIdle();
      },
    });
    this.#progress = setInterval(() => this.#sendProgressOfEach(), deps.progressMs).unref();
  }

  onMessage(bytes: Uint8Array): void {
    this.#requests.receive(bytes);
  }

  #handle(request: WatchRequest): void {
    switch (request?.$case) {
      case 'createRequest':
        return this.#create(request.value);
      case 'cancelRequest':
        return this.#cancel(request.value.watchId);
      case 'progressRequest':
        this.#isProgressAskedFor = true;
        return this.#sendProgressSoon();
      case undefined:
        // A request kind of a later version; etcd ignores it, too.
        return;
    }
  }

  onDrained(): void {
    this.#deps.held.onDrained();
    this.#deps.backend.watches.resume(this.#deps.bidiCall);
  }

  /** A client that has finished sending may still be listening. */
  onEnd(): void {
    this.#hasClientEnded = true;
    this.#endSoonIfIdle();
  }

  /**
   * Without watchers and further requests, nothing can follow. Patroni before 4.0.7 ignores a cancellation, and would
   * miss every later change, also its primary's death. Deferred, so that pending responses are sent first.
   */
  #endSoonIfIdle(): void {
    if (!this.#hasClientEnded || this.#watchers.size > 0) return;
    queueMicrotask(() => {
      if (this.#watchers.size === 0 && this.#requests.isEmpty) this.#deps.bidiCall.end();
    });
  }

  onClose(): void {
    clearInterval(this.#progress);
    for (const watcher of this.#watchers.values()) {
      this.#deps.backend.watches.remove(watcher);
      this.#deps.held.drop(watcher);
      watcher.endLockWait?.();
    }
    this.#deps.bidiCall.counted.addWatches(-this.#watchers.size);
    this.#watchers.clear();
  }

  #create(request: pb.WatchCreateRequest): void {
    const { backend, bidiCall } = this.#deps;
    const range = { key: request.key.length === 0 ? everythingFrom : request.key, rangeEnd: request.rangeEnd };
    const prefix = prefixOfKey(range.key);
    if (request.startRevision < 0n) return this.#refuse(prefix, etcdErrors.compacted);
    const denial = bidiCall.caller.denial((rights) => rights.mayRead(range));
    if (denial !== null) return this.#refuse(prefix, denial, formatGrpcStatus(denial));
    const flaw = this.#flawOf(request, range);
    if (flaw !== null) return this.#refuse(prefix, { code: grpcCode.invalidArgument, message: flaw });
    const watchId = request.watchId === 0n ? this.#freeId() : request.watchId;
    const watcher = new StreamWatcher(this.#deps, {
      watchId,
      prefix,
      range: { key: new Uint8Array(range.key), rangeEnd: new Uint8Array(range.rangeEnd) },
      user: bidiCall.caller.user(),
      prevKv: request.prevKv,
      fragment: request.fragment,
      progressNotify: request.progressNotify,
      // A filter's enum value equals the value of the event type that it excludes.
      leavesOut: allTypes.filter((type) => request.filters.includes(type)),
      onCaughtUp: () => this.#sendProgressSoon(),
      onLost: () => this.#forget(watchId),
    });
    if (!bidiCall.lastingRoom.take(watcher.keptBytes)) return this.#refuse(prefix, etcdErrors.tooManyRequests);
    bidiCall.counted.keys = range;
    countRequest(bidiCall, prefix, null);
    this.#watchers.set(watchId, watcher);
    bidiCall.counted.addWatches(1);
    if (isKubeApiServerWatch(request)) bidiCall.counted.who.isKubernetes = true;
    watcher.endLockWait = this.#deps.lockWaits.onWatch(bidiCall.counted.who, watcher.range);
    this.#respond({ watchId, created: true });
    // Sending the response may have exceeded the budget and ended the call.
    if (!this.#watchers.has(watchId)) return;
    const next = backend.machine.revision + 1;
    backend.watches.add(watcher, request.startRevision === 0n ? next : Number(request.startRevision));
  }

  #refuse(prefix: string, error: EtcdError, cancelReason = error.message): void {
    countRequest(this.#deps.bidiCall, prefix, error);
    this.#respond({ watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason });
  }

  /** Why the request is invalid, in etcd's wording. */
  #flawOf({ watchId }: pb.WatchCreateRequest, { key, rangeEnd }: KeyRange): string | null {
    const isEmpty = rangeEnd.length > 0 && !isOpenEndedRange(rangeEnd) && Buffer.compare(key, rangeEnd) >= 0;
    if (isEmpty) return 'mvcc: watcher range is empty';
    return this.#watchers.has(watchId) && watchId !== 0n
      ? 'mvcc: duplicate watch ID provided on the WatchStream'
      : null;
  }

  #freeId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId += 1n;
    return this.#nextId++;
  }

  #cancel(watchId: bigint): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined) return;
    this.#deps.held.release(watcher);
    this.#respond({ watchId, canceled: true });
    this.#forget(watchId);
  }

  #forget(watchId: bigint): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined) return;
    this.#watchers.delete(watchId);
    watcher.endLockWait?.();
    this.#deps.bidiCall.counted.addWatches(-1);
    this.#deps.backend.watches.remove(watcher);
    this.#deps.held.drop(watcher);
    this.#deps.bidiCall.lastingRoom.give(watcher.keptBytes);
    // This watcher's buffered events may have been all that kept the other watchers waiting.
    this.#deps.backend.watches.resume(this.#deps.bidiCall);
    this.#sendProgressSoon();
    this.#endSoonIfIdle();
  }

  /** Deferred, so that it does not run while the watchers are being notified of the same changes one by one. */
  #sendProgressSoon(): void {
    if (!this.#isProgressAskedFor || this.#isProgressDue) return;
    this.#isProgressDue = true;
    queueMicrotask(() => this.#sendProgress());
  }

  /** Reports progress once all watchers of the stream have received everything up to now. */
  #sendProgress(): void {
    this.#isProgressDue = false;
    for (const watcher of this.#watchers.values()) if (!watcher.isUpToDate) return;
    this.#isProgressAskedFor = false;
    this.#respond({ watchId: NO_WATCH_ID });
  }

  #sendProgressOfEach(): void {
    // Notices would pile up for a client that does not read.
    if (this.#deps.bidiCall.unsentBytes >= MAX_UNSENT_BYTES) return;
    for (const [watchId, watcher] of this.#watchers)
      if (watcher.takeNeedsProgress() && watcher.isUpToDate) this.#respond({ watchId });
  }

  #respond(response: Partial<pb.WatchResponse>): void {
    const { bidiCall, headers } = this.#deps;
    bidiCall.send(
      encodeProtobufMessage(pb.WatchResponse, { ...emptyWatchResponse, header: headers.now(), ...response }),
    );
  }
}

function countRequest({ counted }: BidiStream, prefix: string, error: EtcdError | null): void {
  counted.prefix = prefix;
  counted.answered(error);
  counted.prefix = counted.keys = null;
}

const allTypes = [EventType.PUT, EventType.DELETE];

interface WatcherDeps extends WatchEventOptions {
  readonly watchId: bigint;
  readonly prefix: string;
  readonly range: KeyRange;
  /** The user who created the watcher; undefined: the cluster had no users then. */
  readonly user: string | undefined;
  readonly progressNotify: boolean;
  readonly onCaughtUp: () => void;
  readonly onLost: () => void;
}

class StreamWatcher implements Watcher, WatchEventRecipient {
  endLockWait: (() => void) | null = null;
  readonly #stream: StreamDeps;
  readonly #deps: WatcherDeps;
  readonly #encodedId: Uint8Array;
  #hasSentEvents = false;

  constructor(stream: StreamDeps, deps: WatcherDeps) {
    this.#stream = stream;
    this.#deps = deps;
    this.#encodedId = encodeProtobufMessage(pb.WatchResponse, { ...emptyWatchResponse, watchId: deps.watchId });
  }

  get range(): KeyRange {
    return this.#deps.range;
  }

  get stream(): BidiStream {
    return this.#stream.bidiCall;
  }

  get keptBytes(): number {
    return WATCHER_BYTES + this.range.key.length + this.range.rangeEnd.length;
  }

  get hasRoom(): boolean {
    const { bidiCall, held } = this.#stream;
    const { isOpen, unsentBytes, room } = bidiCall;
    if (!isOpen || unsentBytes >= MAX_UNSENT_BYTES || held.bytes >= MAX_HELD_BYTES) return false;
    // Queue more events only while memory is ample, because thousands of slow streams cannot each have a full queue.
    return unsentBytes + held.bytes === 0 || room.isAmple;
  }

  /** Whether all events so far have been sent to the watcher. */
  get isUpToDate(): boolean {
    return this.#stream.backend.watches.isUpToDate(this) && !this.#stream.held.has(this);
  }

  /** Whether the watcher requested progress notifications and has received nothing since the last call. */
  takeNeedsProgress(): boolean {
    const isIdle = !this.#hasSentEvents;
    this.#hasSentEvents = false;
    return isIdle && this.#deps.progressNotify;
  }

  deliver(changes: readonly KeyChange[], versions: VersionStore, crowd: number): boolean {
    if (this.#endIfDenied()) return false;
    const { bidiCall, batches, held } = this.#stream;
    const batch = batches.of(changes, versions, this.#deps);
    if (batch.bytes > MAX_NEWS_BYTES) {
      // Only the batch's last revision can be that large, and the client must learn which one it is.
      const earlier = changes.filter(({ revision }) => revision !== changes.at(-1)?.revision);
      if (earlier.length === 0 || this.deliver(earlier, versions, crowd)) this.onLost(null);
      return false;
    }
    // The event buffer charges the budget itself.
    const isHeld = shouldBatchEvents(batch.bytes, crowd);
    if (!isHeld && !bidiCall.hasRoomFor(batch.responses, batch.bytes + batch.responses * WATCH_RESPONSE_OVERHEAD_BYTES))
      return false;
    const { encoded } = batch;
    if (encoded[0] === undefined) return true;
    if (isHeld) return held.hold(this, encoded[0], crowd);
    if (!held.release(this)) return false;
    for (const { header, events } of encoded) this.sendEvents(header, events);
    return true;
  }

  sendEvents(header: Uint8Array, events: Uint8Array): void {
    const { counted } = this.#stream.bidiCall;
    this.#hasSentEvents = true;
    counted.isDelivering = true;
    const head = new Uint8Array(header.length + this.#encodedId.length);
    head.set(header);
    head.set(this.#encodedId, header.length);
    this.#send(head, events);
    counted.isDelivering = false;
  }

  /** A watcher outlives its token, but not its user's permission. */
  #endIfDenied(): boolean {
    const { backend, bidiCall } = this.#stream;
    const { admin } = backend.machine;
    if (!admin.auth.isEnabled) return false;
    const { user } = this.#deps;
    const need: PermissionCheck = (rights) => rights.mayRead(this.range);
    const denial = user ? admin.denial(user, need) : bidiCall.caller.denial(need);
    if (denial === null) return false;
    countRequest(bidiCall, this.#deps.prefix, denial);
    this.#respond({ canceled: true, cancelReason: formatGrpcStatus(denial) });
    this.#deps.onLost();
    return true;
  }

  onCaughtUp(): void {
    this.#deps.onCaughtUp();
  }

  onLost(compactedUpTo: number | null): void {
    if (compactedUpTo !== null) countRequest(this.#stream.bidiCall, this.#deps.prefix, etcdErrors.compacted);
    // As in etcd, the response header carries no revision.
    if (compactedUpTo !== null) this.#respond({ canceled: true, compactRevision: BigInt(compactedUpTo) });
    else
      this.#respond({ canceled: true, cancelReason: 'etcdserver: the events of one revision are too large to send' });
    this.#deps.onLost();
  }

  #respond(response: Partial<pb.WatchResponse>): void {
    this.#stream.held.release(this);
    const header = this.#stream.headers.at(0n);
    this.#send(
      encodeProtobufMessage(pb.WatchResponse, {
        ...emptyWatchResponse,
        header,
        watchId: this.#deps.watchId,
        ...response,
      }),
    );
  }

  #send(response: Uint8Array, events?: Uint8Array): void {
    const { bidiCall } = this.#stream;
    bidiCall.counted.prefix = this.#deps.prefix;
    bidiCall.send(response, events);
    bidiCall.counted.prefix = null;
  }
}

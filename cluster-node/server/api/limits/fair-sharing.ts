/**
 * Decides before every method whether a request runs now, waits, or is refused, for gRPC and the gateway alike.
 * Consoles, probes and lease renewals are never queued or refused.
 */
import { etcdErrors } from '../../../kv/errors.ts';
import type { MeteredCall } from '../../../monitoring/metrics/clients/counted-call.ts';
import { isConsoleClient } from '../../../shared/contract/clients/client-calls.ts';
import type { FairSharingReport } from '../../../shared/contract/clients/client-limits.ts';
import type { ClientApiBackend } from '../backend/backend.ts';
import { LeaseRenewalBatcher, NO_LEASE_ID } from '../backend/lease-renewals.ts';
import type { BidiMethod, GrpcCall, UnaryMethod, GrpcMethods } from '../identity/identified-call.ts';
import { throwEtcdError, tryAnotherNodeError, unavailabilityOf, grpcErrorOf } from '../transport/grpc/errors.ts';
import type { GrpcResponse } from '../transport/grpc/methods.ts';
import { ClientLimits } from './client-limits.ts';
import { MAX_LIMITER_SEATS, type ReleaseSeats, ConcurrencyLimiter } from './concurrency-limiter.ts';
import { ClientLeaseQuotas } from './lease-quotas.ts';
import { RateLimitGate } from './rate-limit-gate.ts';
import { type LeaseRenewalPriority, LeaseRenewalPacer } from './renewal-pacer.ts';
import { InFlightWriteWindow } from './write-window.ts';

/** The cluster counts as contended for this long after two different clients have sent requests, to any of its nodes. */
const CONTENDED_MS = 10_000;
/** How much longer than on an idle cluster a request may take before heavy clients are queued. */
const TOLERATED_DELAY_MS = 4;
/** A console's call counts as contention once it has been delayed this long. Faster calls leave a sole client unrestricted. */
const CONSOLE_DELAY_MS = 250;
/** Even a sole client is queued once large writes take this much longer than on an idle cluster. */
const BACKLOG_MS = 200;
/** The minimum backlog allowed. With fast disks, a shorter one would reduce throughput whenever a busy node stalls. */
const MIN_BACKLOG_MS = 500;
/**
 * Smaller writes free their seats as soon as they fail: the leader's limit on undecided slots keeps their backlog to a
 * few batches.
 */
const SMALL_WRITE_BYTES = 1024;
/** A queued request is started only if its remaining time is at least this plus twice the current latency. */
const MIN_TIME_LEFT_MS = 50;

const WRITES = /\/(Put|Txn|DeleteRange|Compact|LeaseGrant|LeaseRevoke)$/;
/** The methods that hold a seat until they finish. Others, such as a login, mostly wait, and hold one only while they start. */
const HOLDS_SEAT = /^\/etcdserverpb\.(KV|Lease)\//;

const nowMs = () => performance.now();
const isExempt = ({ counts, who }: MeteredCall) => !counts || isConsoleClient(who.client);

export class FairSharing {
  readonly limits: ClientLimits;
  readonly gate: RateLimitGate;
  readonly leases: ClientLeaseQuotas;
  /** How long a write takes without load, as disk and network allow. */
  idleLatencyMs = 0;
  readonly #backend: ClientApiBackend;
  readonly #lanes: Record<'reads' | 'writes', ConcurrencyLimiter>;
  readonly #window = new InFlightWriteWindow(() => Math.max(MIN_BACKLOG_MS, this.idleLatencyMs + BACKLOG_MS));
  readonly #renewalPace = new LeaseRenewalPacer();
  /** Renewing `NO_LEASE_ID` serves as a barrier: it changes nothing, and is decided after the writes that the leader already has. */
  readonly #barriers: LeaseRenewalBatcher;
  /** Up to two of the clients that were active since the last report to the peers. */
  readonly #active = new Set<string>();
  /** When each peer last reported a client's write, by member slot. */
  readonly #writingPeers = new Map<number, number>();
  readonly #latest = { key: '', atMs: -Infinity };
  /** The time of the last request from any client other than the one in `#latest`. */
  #otherAtMs = -Infinity;
  #hasLeader = true;

  constructor(backend: ClientApiBackend, onLimitsChanged: () => void, maxDelayedBytes: number) {
    this.#backend = backend;
    this.limits = new ClientLimits(nowMs, onLimitsChanged);
    this.gate = new RateLimitGate({
      backend,
      limits: this.limits,
      maxDelayedBytes,
      idleLatencyMs: () => this.idleLatencyMs,
    });
    this.leases = new ClientLeaseQuotas(backend);
    this.#barriers = new LeaseRenewalBatcher(backend, { isPatient: false });
    const common = {
      nowMs,
      afterSlice: (run: () => void) => void setImmediate(run),
      targetMs: () => this.idleLatencyMs + TOLERATED_DELAY_MS,
      isContended: (atMs: number) => this.#isContended(atMs),
    };
    this.#lanes = {
      reads: new ConcurrencyLimiter({ ...common, minSeats: 8, minSeatsPerMs: 0 }),
      writes: new ConcurrencyLimiter({ ...common, minSeats: 32, minSeatsPerMs: 0.2, window: this.#window }),
    };
  }

  get queuedRequests(): number {
    return this.#lanes.reads.queued + this.#lanes.writes.queued;
  }

  /** Call it about twice a second, and send the result to the peers. */
  report(): Omit<FairSharingReport, 'orders'> {
    this.#hasLeader = this.#backend.status().believedLeader !== 0;
    this.#divideWriteSeats();
    for (const lane of Object.values(this.#lanes)) lane.resume();
    const active = [...this.#active];
    this.#active.clear();
    const { writes } = this.#lanes;
    const isWriting = writes.isInUse;
    writes.isInUse = false;
    return { active, isWriting, inUse: this.limits.takeInUse() };
  }

  onPeerReport(memberSlot: number, { active, isWriting, inUse }: Omit<FairSharingReport, 'orders'>): void {
    for (const key of active) this.#noteRequest(key, nowMs());
    if (isWriting) this.#writingPeers.set(memberSlot, nowMs());
    this.#divideWriteSeats();
    this.limits.onPeerUse(memberSlot, inUse);
  }

  /** Counts a renewal. A client that is alone may renew as often as it likes. */
  paceRenewal(counted: MeteredCall, lease: bigint, atMs: number): LeaseRenewalPriority {
    if (!this.#isContended(atMs) || isExempt(counted)) return 'immediate';
    return this.#renewalPace.next(counted.who.key, lease, atMs);
  }

  /** Call it before granting a lease. Throws GrpcError if the client's leases are about to fill the quota. */
  checkLeaseShare({ who }: MeteredCall): void {
    if (!this.leases.mayGrant(who.key, nowMs())) throwEtcdError(etcdErrors.tooManyRequests);
  }

  /**
   * Queues a call of the Lock or Election service. Resolves to a function that frees its seats, and may be called
   * repeatedly. The call frees them before it waits for a lock, or waiters would keep the holder from unlocking.
   */
  async takeSeats(counted: MeteredCall, bytes: number): Promise<() => void> {
    if (isExempt(counted)) return () => {};
    const lane = this.#lanes[counted.method.name === 'Election/Leader' ? 'reads' : 'writes'];
    let release: ReleaseSeats | null = lane.enter(bytes, nowMs())
      ? () => lane.leave(bytes)
      : await new Promise<ReleaseSeats>((start, reject) => {
          const expires = () => {
            if (!this.#backend.isDiskBacklogged) return false;
            if (lane === this.#lanes.writes) this.#backend.onWriteFailed('slowDisk');
            reject(tryAnotherNodeError());
            return true;
          };
          lane.submit({ who: counted.who, bytes, start, expires });
        });
    return () => {
      release?.(true);
      release = null;
    };
  }

  wrap({ methods, streams, bidiMethods }: GrpcMethods): GrpcMethods {
    return {
      methods: new Map([...methods].map(([path, method]) => [path, this.#unary(path, method)])),
      streams: new Map([...streams].map(([path, method]) => [path, this.gate.stream(method)])),
      bidiMethods: new Map([...bidiMethods].map(([path, method]) => [path, this.#wrapBidi(method)])),
    };
  }

  /** False without a leader, because queueing would only keep clients from learning that there is no leader. */
  #isContended(atMs: number): boolean {
    return this.#hasLeader && atMs - this.#otherAtMs < CONTENDED_MS;
  }

  /** A leader may have been elected since the last report. */
  #isStillLeaderless(): boolean {
    this.#hasLeader ||= this.#backend.status().believedLeader !== 0;
    return !this.#hasLeader;
  }

  /** A write that has timed out stays in the leader's backlog, so it keeps its seats until that backlog has been written. */
  #releaseAfterFailure(release: ReleaseSeats): (error: unknown) => void {
    return (failure) => {
      if (this.#hasLeader && unavailabilityOf(failure)?.mayHaveHappened)
        this.#barriers.renew(NO_LEASE_ID).then(
          () => release(true),
          () => release(),
        );
      else release();
    };
  }

  /** Divides the write seats among the nodes that receive writes, because all writes go to a single leader. */
  #divideWriteSeats(): void {
    for (const [peer, atMs] of this.#writingPeers) if (nowMs() - atMs >= CONTENDED_MS) this.#writingPeers.delete(peer);
    this.#lanes.writes.maxSeats = MAX_LIMITER_SEATS / (1 + this.#writingPeers.size);
  }

  /**
   * Counts a slow console call as contention. Consoles skip the lanes but still wait behind the leader's backlog, which
   * shrinks only under contention.
   */
  #noteContentionIfSlow(
    { counts, who }: MeteredCall,
    answer: GrpcResponse | Promise<GrpcResponse>,
  ): GrpcResponse | Promise<GrpcResponse> {
    if (!counts || !(answer instanceof Promise)) return answer;
    const timer = setTimeout(
      () => this.#noteLocalRequest(who.key, nowMs()),
      this.idleLatencyMs + CONSOLE_DELAY_MS,
    ).unref();
    return answer.finally(() => clearTimeout(timer));
  }

  #unary(path: string, method: UnaryMethod): UnaryMethod {
    const isWrite = WRITES.test(path);
    const lane = this.#lanes[isWrite ? 'writes' : 'reads'];
    const holdsSeat = HOLDS_SEAT.test(path);
    const isGrant = path.endsWith('/LeaseGrant');
    const lacksLeader = () => isWrite && this.#isStillLeaderless();
    const run = (request: Uint8Array, call: GrpcCall, release: ReleaseSeats) => {
      let answer: GrpcResponse | Promise<GrpcResponse> | undefined;
      try {
        if (isGrant) this.checkLeaseShare(call.counted);
        return (answer = method(request, call));
      } finally {
        if (holdsSeat && answer instanceof Promise)
          answer.then(
            () => release(call.counted.isWrite),
            request.length < SMALL_WRITE_BYTES ? () => release() : this.#releaseAfterFailure(release),
          );
        else release();
      }
    };
    const enter: UnaryMethod = (request, call) => {
      const { who, startedAtMs } = call.counted;
      this.#noteLocalRequest(who.key, startedAtMs);
      const bytes = request.length;
      if (lane.enter(bytes, startedAtMs)) return run(request, call, (isWritten) => lane.leave(bytes, isWritten));
      return enqueue(lane, { call, bytes, isWrite, lacksLeader, backend: this.#backend }, (rest, release) =>
        run(request, rest, release),
      );
    };
    return (request, call) => {
      const { counted } = call;
      if (isExempt(counted)) return this.#noteContentionIfSlow(counted, method(request, call));
      if (this.limits.appliesTo(counted.who.client, counted.startedAtMs)) return this.gate.unary(enter, request, call);
      return enter(request, call);
    };
  }

  #wrapBidi(method: BidiMethod): BidiMethod {
    return (bidiCall) => {
      const { counted } = bidiCall;
      if (isExempt(counted)) return method(bidiCall);
      const handler = this.gate.openBidiCall(method, bidiCall);
      return {
        onMessage: (message) => {
          this.#noteLocalRequest(counted.who.key, nowMs());
          handler.onMessage(message);
        },
        onDrained: () => handler.onDrained?.(),
        onEnd: () => handler.onEnd(),
        onClose: () => handler.onClose(),
      };
    };
  }

  #noteLocalRequest(key: string, atMs: number): void {
    if (this.#active.size < 2) this.#active.add(key);
    this.#noteRequest(key, atMs);
  }

  #noteRequest(key: string, atMs: number): void {
    const latest = this.#latest;
    if (key !== latest.key) this.#otherAtMs = latest.atMs;
    latest.key = key;
    latest.atMs = atMs;
  }
}

interface QueuedCall {
  readonly call: GrpcCall;
  readonly bytes: number;
  readonly isWrite: boolean;
  readonly lacksLeader: () => boolean;
  readonly backend: Pick<ClientApiBackend, 'isDiskBacklogged' | 'onWriteFailed'>;
}

/**
 * Queues a request. Without a leader, a write that will not wait for one leaves the queue and fails at once. Other
 * writes stay queued, or the next leader would start with all of them as its backlog. While the disk is backlogged,
 * running requests do not finish, so all queued requests are redirected to another node.
 */
function enqueue(
  lane: ConcurrencyLimiter,
  { call, bytes, isWrite, lacksLeader, backend }: QueuedCall,
  run: (call: GrpcCall, release: ReleaseSeats) => GrpcResponse | Promise<GrpcResponse>,
): Promise<GrpcResponse> {
  const queuedAtMs = nowMs();
  return new Promise((resolve, reject) => {
    const leftMs = () => call.timeoutMs - (nowMs() - queuedAtMs);
    const skipsQueue = () => {
      if (backend.isDiskBacklogged) {
        if (isWrite) backend.onWriteFailed('slowDisk');
        reject(tryAnotherNodeError());
        return true;
      }
      if (call.caller.isPatient || !lacksLeader()) return false;
      start(() => {});
      return true;
    };
    const expires = (latencyMs: number) => {
      const neededMs = Math.min(MIN_TIME_LEFT_MS + 2 * latencyMs, call.timeoutMs / 2);
      const isLate = leftMs() < neededMs;
      if (call.counted.counts && !isLate) return skipsQueue();
      const reason = lacksLeader() ? 'noLeader' : 'timeout';
      // A write that its client has cancelled in time has not failed.
      if (isWrite && isLate) backend.onWriteFailed(reason);
      reject(grpcErrorOf(etcdErrors[reason]));
      return true;
    };
    const start = (release: ReleaseSeats) => {
      try {
        resolve(run({ ...call, timeoutMs: leftMs() }, release));
      } catch (error) {
        reject(error);
      }
    };
    if (!skipsQueue()) lane.submit({ who: call.counted.who, bytes, start, expires });
  });
}

/**
 * Runs the pure core: gives it all inputs of one event-loop iteration together, and carries out its effects. A message
 * that contains a promise or an acceptance waits here until that is on disk.
 */
import { crc32 } from 'node:zlib';
import { reportInvariantViolation } from '../../shared/basics/invariant.ts';
import type { Ballot, MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { PaxosEntry, PeerMessage, RequestId } from '../../shared/contract/cluster/peer.ts';
import type { AppliedEntry, ApplyProgress } from '../../kv/machine.ts';
import type { PaxosCoreEvent, PaxosCoreStatus, PaxosCoreEffect, PaxosCoreInput } from '../../paxos/interface.ts';
import { EntryDamagedError, LogTrimmedError } from '../../storage/errors.ts';
import type { AppendedLogRecord } from '../../storage/log/planner.ts';
import { DeferredMessages } from './held-messages.ts';

/** The interface that the loop needs from the core. PaxosCore implements it. */
export interface PaxosCoreInterface {
  step(input: PaxosCoreInput, nowMs: number, isGathering?: boolean): PaxosCoreEffect[];
  status(nowMs: number): PaxosCoreStatus;
  readonly leaderBallot: Ballot;
}

export interface CoreLoopDeps {
  /** Monotonic milliseconds. */
  readonly nowMs: () => number;
  readonly log: {
    append(records: readonly AppendedLogRecord[]): void;
    /** See Storage.flush and Storage.awaitPendingWrite. */
    flush(isAwaited: boolean): void;
    awaitPendingWrite(): void;
    readEntries(fromSlot: Slot, maxBytes: number): Promise<PaxosEntry[]>;
  };
  /** Executes one step of the entry. Called again until the entry is finished. */
  readonly apply: (slot: Slot, value: Uint8Array) => ApplyProgress;
  readonly peers: {
    send(to: MemberSlot, message: PeerMessage): void;
    /** Sends everything given to `send` now. */
    flush(): void;
  };
  /** Whether this node alone is a quorum, so that a decision waits only for its own disk. */
  readonly decidesAlone: () => boolean;
  readonly onApplied: (applied: AppliedEntry) => void;
  /** Everything up to this slot has been executed, and perhaps a part of the next. */
  readonly onAppliedUpTo: (slot: Slot) => void;
  /** The core is about to take a read. */
  readonly onReadTaken: () => void;
  readonly onReadReady: (request: RequestId, readSlot: Slot) => void;
  readonly onRefused: (request: RequestId, reason: 'busy' | 'noLeader') => void;
  /** This node will never know whether the request was applied. */
  readonly onLost: (request: RequestId) => void;
  readonly onEvent: (event: PaxosCoreEvent) => void;
  readonly onLogUnreadable: (error: Error) => void;
  /** A peer needs a decided entry that is damaged and in no snapshot. Only a restart can repair it. */
  readonly onEntryDamaged: (error: EntryDamagedError) => void;
  /** Slot of the newest snapshot here; 0: there is none. */
  readonly snapshotSlot: () => Slot;
  /** Whether that snapshot is to be offered to a member that lacks this slot, instead of the log. */
  readonly offersSnapshot: (to: MemberSlot, fromSlot: Slot) => boolean;
  /** Gets a snapshot and submits `snapshotInstalled` or `snapshotFailed`. */
  readonly onFetchSnapshot: (from: MemberSlot, slot: Slot) => void;
  /** The machine must switch to this snapshot now: the core is about to be notified. */
  readonly onInstall: (slot: Slot) => void;
  /** A heartbeat was submitted. A tick that is submitted now is processed in the same iteration. */
  readonly onHeartbeat?: (from: MemberSlot) => void;
  /** The core has processed a tick and all inputs before it. */
  readonly onTicked: () => void;
  /** The core is about to process this iteration's inputs. Requests past their deadline must be abandoned now. */
  readonly onDraining?: () => void;
  /** The core has processed the inputs of this iteration. */
  readonly onDrained?: () => void;
}

/** Expendable records wait this long to share a required write, because their own batch could delay a response. */
const LAZY_FLUSH_MS = 200;
/** After applying entries for this long, the node attends to peers and clients before it goes on. */
const APPLY_MS = 5;
/** With this much decided and not applied, the node takes no more entries. */
const BACKLOG = { slots: 65_536, bytes: 64 * 1024 * 1024 };
/** Ticks are at most about 100 ms apart, so this long without an iteration means that the process was stalled. */
const STALL_MS = 250;
/**
 * Event loop iterations to wait after a stall. A disconnect is read one iteration after the connection's last request,
 * which may itself take two.
 */
const ITERATIONS_AFTER_STALL = 2;
/** Fills a reserved slot whose request was abandoned. */
const NO_OP = new Uint8Array(0);

function isProposal(input: PaxosCoreInput | undefined): boolean {
  return input?.kind === 'propose' || (input?.kind === 'message' && input.message.kind === 'forward');
}

export class CoreLoop {
  readonly #core: PaxosCoreInterface;
  readonly #deps: CoreLoopDeps;
  #inputs: PaxosCoreInput[] = [];
  /** Decided entries that are not applied yet. */
  #decided: PaxosEntry[] = [];
  /** The first entry of `#decided` is partly applied. */
  #isBegun = false;
  #decidedBytes = 0;
  /** An entry that took several iterations has ended. Its waiters run before the next entry begins. */
  #isResting = false;
  /** Events that wait for the stop entry of a new configuration to be applied. */
  readonly #events: PaxosCoreEvent[] = [];
  /** Makes the values of reservations, by the sequence of their request. */
  readonly #reserved = new Map<number, () => Uint8Array>();
  /** Requests that were abandoned in this iteration, by their sequence. */
  readonly #abandoned = new Map<number, RequestId>();
  #isDrainDue = false;
  #drainedAtMs = Number.POSITIVE_INFINITY;
  #isTickDue = false;
  #durableUpTo = 0;
  readonly #held = new DeferredMessages();
  #records: AppendedLogRecord[] = [];
  #mustFlush = false;
  #lazyFlush: NodeJS.Timeout | null = null;
  #isStopped = false;

  constructor(core: PaxosCoreInterface, deps: CoreLoopDeps) {
    this.#core = core;
    this.#deps = deps;
  }

  /**
   * Inputs of one event-loop iteration are processed together, and a tick comes last. So a node whose own event loop
   * was late reads the messages that have arrived meanwhile before it decides that the others are silent. An `abandon`
   * comes first, because any other input may make the core send the request.
   */
  submit(input: PaxosCoreInput): void {
    if (this.#isStopped) return;
    if (input.kind === 'tick') this.#isTickDue = true;
    else if (input.kind === 'abandon') this.#abandoned.set(input.request.sequence, input.request);
    else this.#inputs.push(input);
    this.#drainSoon();
    if (input.kind === 'message' && input.message.kind === 'heartbeat') this.#deps.onHeartbeat?.(input.from);
  }

  /** Proposes a value that is made when the machine is in the state that it will be applied to. Only for the leader. */
  reserve(request: RequestId, makeValue: () => Uint8Array): void {
    this.#reserved.set(request.sequence, makeValue);
    this.submit({ kind: 'reserve', request });
  }

  status(): PaxosCoreStatus {
    return this.#core.status(this.#deps.nowMs());
  }

  /** The same value as in `status`, without computing the rest. */
  get leaderBallot(): Ballot {
    return this.#core.leaderBallot;
  }

  /** Entries are decided faster than they are applied, and the memory for them is used up. */
  get isBacklogged(): boolean {
    return this.#decided.length >= BACKLOG.slots || this.#decidedBytes >= BACKLOG.bytes;
  }

  /** Takes no more inputs; messages that wait for the disk are not sent. Finishes an entry that is partly applied. */
  stop(): void {
    if (!this.#isStopped && !this.#mustFlush) this.#deps.log.append(this.#records);
    this.#isStopped = true;
    this.#inputs = [];
    this.#held.clear();
    if (this.#lazyFlush) clearTimeout(this.#lazyFlush);
    while (this.#isBegun) this.#apply(this.#decided[0] as PaxosEntry);
  }

  #drainSoon(): void {
    if (this.#isDrainDue) return;
    this.#isDrainDue = true;
    this.#deps.log.awaitPendingWrite();
    setImmediate(() => this.#onIteration(ITERATIONS_AFTER_STALL));
  }

  /**
   * After a stall, the sockets may hold requests from clients that have since left. Wait until those disconnects have
   * been read.
   */
  #onIteration(spareIterations: number): void {
    const nowMs = this.#deps.nowMs();
    if (spareIterations > 0 && nowMs - this.#drainedAtMs > STALL_MS)
      return void setImmediate(() => this.#onIteration(spareIterations - 1));
    this.#drainedAtMs = nowMs;
    this.#deps.onDraining?.();
    this.#isDrainDue = false;
    this.#drain();
    this.#deps.onDrained?.();
  }

  #drain(): void {
    this.#isResting = false;
    this.#takeInputs();
    if (this.#isTickDue && !this.#isStopped) {
      this.#isTickDue = false;
      this.#obeyAll(this.#core.step({ kind: 'tick' }, this.#deps.nowMs()));
      this.#takeInputs();
      this.#deps.onTicked();
    }
    for (let hasTime = true; !this.#isStopped;) {
      // Send messages before writing, so that the other nodes' disks work in parallel: waking the disk thread may preempt
      // this thread.
      this.#deps.peers.flush();
      this.#write();
      if (this.#decided.length === 0) return;
      if (!hasTime) return this.#drainSoon();
      // Entries are applied last, while the other nodes and the disks work on the next ones.
      hasTime = this.#execute(APPLY_MS);
      this.#takeInputs();
    }
  }

  /** Applies the decided entries in slot order, for about this long. Returns whether all are applied. */
  #execute(forMs: number): boolean {
    const { nowMs } = this.#deps;
    const untilMs = nowMs() + forMs;
    const decided = this.#decided;
    let done = 0;
    const wasBegun = this.#isBegun;
    while (done < decided.length && !this.#isResting) {
      if (this.#apply(decided[done] as PaxosEntry)) done++;
      if (wasBegun && done > 0 && Number.isFinite(forMs)) this.#isResting = true;
      // Applying an entry may have shown that this node must stop.
      if (this.#isStopped) return false;
      if (nowMs() >= untilMs) break;
    }
    const upTo = (decided[0]?.slot ?? 0) + done - 1;
    if (done > 0) {
      this.#decided = decided.slice(done);
      this.#inputs.push({ kind: 'applied', upTo });
    }
    // An unfinished entry may have ended some of its leases, and watchers must hear of each revision at once.
    if (done > 0 || this.#isBegun) this.#deps.onAppliedUpTo(upTo);
    this.#tellEvents();
    return this.#decided.length === 0;
  }

  #tellEvents(): void {
    const unapplied = this.#decided[0]?.slot ?? Number.POSITIVE_INFINITY;
    for (let event = this.#events[0]; event !== undefined; event = this.#events[0]) {
      if (event.kind === 'configurationChanged' && event.slot >= unapplied) return;
      this.#events.shift();
      this.#deps.onEvent(event);
    }
  }

  #takeAbandoned(): void {
    const abandoned = new Map(this.#abandoned);
    this.#abandoned.clear();
    const inputs = this.#inputs;
    this.#inputs = [];
    for (const input of inputs) {
      if (input.kind === 'propose' && abandoned.has(input.request.sequence))
        this.#deps.onRefused(input.request, 'busy');
      else this.#inputs.push(input);
    }
    for (const [sequence, request] of abandoned) {
      if (this.#reserved.has(sequence)) {
        // Fill the reserved slot with a no-op, because the leader's queue is blocked until the slot has a value.
        this.#reserved.set(sequence, () => NO_OP);
        this.#deps.onRefused(request, 'busy');
      } else this.#obeyAll(this.#core.step({ kind: 'abandon', request }, this.#deps.nowMs()));
    }
  }

  #takeInputs(): void {
    if (this.#abandoned.size > 0 && !this.#isStopped) this.#takeAbandoned();
    // Carrying out an effect may add inputs; they are processed in the same iteration.
    for (let at = 0; at < this.#inputs.length && !this.#isStopped; at++) {
      const input = this.#inputs[at] as PaxosCoreInput;
      if (input.kind === 'durable') this.#release(input.upTo);
      if (input.kind === 'read') this.#deps.onReadTaken();
      if (input.kind === 'snapshotInstalled') {
        this.#isResting = false;
        this.#execute(Number.POSITIVE_INFINITY);
        if (this.#isStopped) return;
        this.#deps.onInstall(input.slot);
      }
      // Batch consecutive proposals. Otherwise an idle leader would send the first alone, and the rest would wait for its
      // sync.
      const isGathering = isProposal(input) && isProposal(this.#inputs[at + 1]);
      this.#obeyAll(this.#core.step(input, this.#deps.nowMs(), isGathering));
    }
    this.#inputs = [];
  }

  #obeyAll(effects: readonly PaxosCoreEffect[]): void {
    for (const effect of effects) this.#obey(effect);
  }

  #obey(effect: PaxosCoreEffect): void {
    switch (effect.kind) {
      case 'deliver':
        this.#decided.push(effect.entry);
        this.#decidedBytes += effect.entry.value.length;
        return;
      case 'send':
        if (effect.afterDurable <= this.#durableUpTo) return this.#deps.peers.send(effect.to, effect.message);
        this.#mustFlush = true;
        return this.#held.hold(effect);
      case 'persist':
        this.#records.push({ sequence: effect.sequence, record: effect.record });
        if (effect.record.kind !== 'decided') this.#mustFlush = true;
        return;
      case 'readReady':
        return this.#deps.onReadReady(effect.request, effect.readSlot);
      case 'slotReserved':
        return this.#fill(effect);
      case 'refuse':
        this.#reserved.delete(effect.request.sequence);
        return this.#deps.onRefused(effect.request, effect.reason);
      case 'lost':
        return this.#deps.onLost(effect.request);
      case 'readLog':
        return this.#readLog(effect);
      case 'fetchSnapshot':
        return this.#deps.onFetchSnapshot(effect.from, effect.slot);
      case 'event':
        // Apply first, so that a new configuration is in force when listeners hear of it.
        this.#events.push(effect.event);
        this.#execute(APPLY_MS);
        return;
    }
  }

  /**
   * Takes one step, and returns whether the entry is done. A value that changed after it was proposed must never reach
   * the machine.
   */
  #apply({ slot, value, digest }: PaxosEntry): boolean {
    if (!this.#isBegun && crc32(value) !== digest)
      reportInvariantViolation('a chosen value in memory matches its checksum', { slot });
    // Clear the flag first, because the entry's last step may call `stop`, which finishes any partly applied entry.
    this.#isBegun = false;
    const progress = this.#deps.apply(slot, value);
    this.#isBegun = progress === 'unfinished';
    if (!this.#isBegun) this.#decidedBytes -= value.length;
    if (progress !== null && progress !== 'unfinished') this.#deps.onApplied(progress);
    return !this.#isBegun;
  }

  #fill({ request, slot }: Extract<PaxosCoreEffect, { kind: 'slotReserved' }>): void {
    const makeValue = this.#reserved.get(request.sequence);
    if (makeValue === undefined) return reportInvariantViolation('a reservation is offered one slot', { slot });
    this.#reserved.delete(request.sequence);
    this.#inputs.push({ kind: 'fill', request, value: makeValue() });
  }

  #release(durableUpTo: number): void {
    this.#durableUpTo = Math.max(this.#durableUpTo, durableUpTo);
    const durableRecord = this.#durableUpTo;
    for (const { to, message, afterDurable: record } of this.#held.release(durableRecord)) {
      if (record > durableRecord)
        reportInvariantViolation('a vote is durable before it is sent', { record, durableRecord });
      this.#deps.peers.send(to, message);
    }
  }

  #write(): void {
    if (this.#mustFlush) this.#flush();
    else if (this.#records.length > 0) this.#lazyFlush ??= setTimeout(() => this.#flush(), LAZY_FLUSH_MS);
  }

  #flush(): void {
    if (this.#lazyFlush) clearTimeout(this.#lazyFlush);
    this.#lazyFlush = null;
    this.#mustFlush = false;
    if (this.#records.length > 0) this.#deps.log.append(this.#records);
    this.#records = [];
    // Await the write only if a message or a decision depends on it alone. A leader's proposals also need the peers'
    // answers, and the wake-up for those is soon enough to notice this node's own write.
    this.#deps.log.flush(this.#held.count > 0 || this.#deps.decidesAlone());
  }

  #readLog({ to, fromSlot, maxBytes }: Extract<PaxosCoreEffect, { kind: 'readLog' }>): void {
    const answer = (entries: readonly PaxosEntry[], snapshotSlot: Slot) =>
      this.submit({ kind: 'logRead', to, fromSlot, entries, snapshotSlot });
    if (this.#deps.offersSnapshot(to, fromSlot)) return answer([], this.#deps.snapshotSlot());
    this.#deps.log.readEntries(fromSlot, maxBytes).then(
      // If there are no entries, offer the snapshot: after a restart it may cover slots that the log does not record as
      // decided.
      (entries) => answer(entries, entries.length > 0 ? 0 : this.#deps.snapshotSlot()),
      (error: Error) => {
        const newest = this.#deps.snapshotSlot();
        // No snapshot covers the damaged entry. Peers may hold its value without knowing that it is chosen, and this may be
        // the only node that knows.
        if (error instanceof EntryDamagedError && error.slot > newest) return this.#deps.onEntryDamaged(error);
        // These entries are only in a snapshot.
        answer([], newest);
        if (!(error instanceof LogTrimmedError)) this.#deps.onLogUnreadable(error);
      },
    );
  }
}

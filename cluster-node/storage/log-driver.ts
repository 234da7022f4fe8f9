/**
 * Executes the commands of the planner (log/planner.ts) on real files: batches through a dedicated thread, everything
 * else through libuv's pool. Nothing here decides what is written.
 *
 * A failed write is fatal for the process (Rebello et al., ATC'20: after a failed fsync the page cache cannot be
 * trusted). Three errors are transient and leave nothing in doubt: no space, no file descriptor, a missing file. Then
 * the same command is retried until it succeeds, and nothing counts as durable meanwhile.
 */
import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DiskFaultGate } from './disk-gate.ts';
import { DiskThread } from './disk-thread.ts';
import { isNotFoundError, isNoSpaceError, isOutOfDescriptorsError, LogClosedError } from './errors.ts';
import { createZeroedFile, removeDurably, writeFully } from './files.ts';
import type { DiskCommand, DiskCommandLane } from './log/commands.ts';
import type { LogEntryIndex } from './log/entry-index.ts';
import { type AppendedLogRecord, LogWritePlanner } from './log/planner.ts';
import type { LogPosition, LogSizes } from './log/position.ts';

const RETRY_MS = 500;
const RECORD_SYNCED_AFTER_MS = 200;
/** Each write returns once its bytes are on disk: one system call for write and sync. */
const WRITE_FLAGS = constants.O_RDWR | constants.O_DSYNC;

export interface LogEvents {
  /** All records appended with sequence ≤ `upTo` are on disk; `tookMs` is the time of this one write. */
  onDurable(upTo: number, tookMs: number): void;
  /** True: nothing becomes durable, for lack of space or of descriptors. False: writing has resumed. */
  onStalled(isStalled: boolean, error: unknown): void;
  /** The process must end: what is on disk is not known any more. */
  onFatal(error: unknown): void;
}

export interface LogDriverOptions extends LogSizes {
  readonly dataDir: string;
  readonly position: LogPosition;
  readonly index: LogEntryIndex;
  readonly events: LogEvents;
}

interface Waiter {
  readonly isReached: () => boolean;
  readonly resolve: () => void;
  readonly reject: (error: LogClosedError) => void;
}

export class LogDriver {
  readonly planner: LogWritePlanner;
  readonly gate = new DiskFaultGate();
  /** Where the last batch that is on disk begins. */
  lastWrite: { readonly file: string; readonly offset: number } | null = null;
  /** Segments that were not there to be written. */
  readonly #missed = new Set<string>();
  readonly #dataDir: string;
  readonly #events: LogEvents;
  readonly #thread: DiskThread;
  readonly #busy = { log: false, side: false };
  #running: Record<DiskCommandLane, Promise<void>> = { log: Promise.resolve(), side: Promise.resolve() };
  /** Restarted by each batch, whose head has repeated the votes before it. */
  #recordSyncedTimer: NodeJS.Timeout | null = null;
  #recordLengthTimer: NodeJS.Timeout | null = null;
  #isAwaited = true;
  /** When creation of the latest segment file began. */
  #createdFromMs = 0;
  /** When each lane began to wait at the gate. */
  readonly #gatedFromMs: Record<DiskCommandLane, number | null> = { log: null, side: null };
  /** The error that blocks all writes, and when it began. */
  #stalled: { readonly error: unknown; readonly fromMs: number } | null = null;
  /** While closing, a command that fails is not retried. */
  #isClosing = false;
  /** A command failed with a transient error while closing. */
  #hasGivenUp = false;
  #isClosed = false;
  #hasFailed = false;
  #waiters: Waiter[] = [];

  constructor({ dataDir, events, ...options }: LogDriverOptions) {
    this.#dataDir = dataDir;
    this.#thread = new DiskThread({ folder: dataDir, flags: WRITE_FLAGS });
    this.#events = events;
    const allocate = (bytes: number) => new Uint8Array(new SharedArrayBuffer(bytes));
    this.planner = new LogWritePlanner({ ...options, allocate });
    this.#recordSyncedLater();
  }

  append(records: readonly AppendedLogRecord[]): void {
    this.planner.append(records);
  }

  /** If `isAwaited` is false and the disk is idle, `onDurable` is called only after `awaitPendingWrite`. */
  flush(isAwaited = true): void {
    this.planner.flush();
    // `isAwaited` applies only to the write that begins now. After a later write, the event loop might not wake by itself.
    this.#isAwaited = isAwaited;
    this.#pump('log');
    this.#isAwaited = true;
    if (isAwaited) this.awaitPendingWrite();
  }

  /** See DiskThread. */
  awaitPendingWrite(): void {
    this.#thread.awaitPendingWrite();
  }

  /** How long the current write, or the wait for the next segment file, has lasted; 0 if there is neither. */
  writingForMs(nowMs: number): number {
    const gated = this.#gatedFromMs;
    const creatingMs = this.planner.waitsForSegment ? nowMs - (gated.side ?? this.#createdFromMs) : 0;
    // A full disk is reported to peers separately.
    const stalledMs = this.#stalled === null || isNoSpaceError(this.#stalled.error) ? 0 : nowMs - this.#stalled.fromMs;
    return Math.max(creatingMs, stalledMs, nowMs - (gated.log ?? nowMs), this.#thread.writingForMs(nowMs));
  }

  /** See LogWritePlanner. */
  onMarkReplaced(upTo: number): void {
    this.planner.onMarkReplaced(upTo);
    this.#recordSyncedLater();
  }

  /** Segments that a write found missing since the last call. */
  takeMissingSegments(): string[] {
    const missed = [...this.#missed];
    this.#missed.clear();
    return missed;
  }

  /**
   * Flushes pending records, and resolves once a command has made `isReached` true. Throws LogClosedError if the log is
   * closed first.
   */
  until(isReached: () => boolean): Promise<void> {
    if (this.#isClosed) return Promise.reject(new LogClosedError());
    const reached = new Promise<void>((resolve, reject) => this.#waiters.push({ isReached, resolve, reject }));
    this.#release();
    this.#pump('log');
    this.#pump('side');
    return reached;
  }

  /** Writes the remaining records as far as they fit, calls `LogWritePlanner.recordSynced`, and closes the files. */
  async close(): Promise<void> {
    this.#isClosing = true;
    if (this.#recordSyncedTimer !== null) clearTimeout(this.#recordSyncedTimer);
    if (this.#recordLengthTimer !== null) clearTimeout(this.#recordLengthTimer);
    this.flush();
    await this.#settled();
    while (this.planner.needsSyncRecord && !this.#hasGivenUp && !this.#hasFailed) {
      this.planner.recordSynced();
      this.#pump('log');
      this.#pump('side');
      await this.#settled();
    }
    this.#isClosed = true;
    await this.#settled();
    for (const { reject } of this.#waiters.splice(0)) reject(new LogClosedError());
    await this.#thread.close();
  }

  async #settled(): Promise<void> {
    while (this.#busy.log || this.#busy.side) await Promise.all([this.#running.log, this.#running.side]);
  }

  #pump(lane: DiskCommandLane): void {
    if (this.#busy[lane] || this.#isClosed || this.#hasFailed) return;
    const command = this.planner.next(lane);
    if (command === null) return;
    this.#busy[lane] = true;
    this.#running[lane] = this.#run(command);
  }

  /** Executes this command and the following ones in its lane. */
  async #run(first: DiskCommand): Promise<void> {
    const { lane } = first;
    try {
      for (let command: DiskCommand | null = first; command !== null; command = this.planner.next(lane)) {
        const tookMs = await this.#carryOut(command);
        this.#busy[lane] = true;
        const before = this.planner.durableUpTo;
        this.planner.done(command);
        this.#release();
        if (command.kind === 'write' && lane === 'log') {
          this.lastWrite = command;
          if (this.planner.durableUpTo > before) this.#events.onDurable(this.planner.durableUpTo, tookMs);
          this.#recordSyncedTimer?.refresh();
          this.#recordSyncedLater();
          this.#pump('side');
        } else this.#pump('log');
        if (this.#isClosed) break;
      }
      this.#busy[lane] = false;
    } catch (error) {
      this.#busy[lane] = false;
      if (error === GIVEN_UP) {
        this.#hasGivenUp = true;
        return;
      }
      this.#hasFailed = true;
      this.#events.onFatal(error);
    }
  }

  /** Returns the milliseconds that the command took. */
  async #carryOut(command: DiskCommand): Promise<number> {
    for (;;) {
      const startedMs = performance.now();
      try {
        const tookMs = await (this.gate.isOpen ? this.#attempt(command) : this.#throughGate(command));
        if (command.lane === 'log' || command.kind === 'create') this.#resume();
        return tookMs ?? performance.now() - startedMs;
      } catch (error) {
        if (!isNotFoundError(error) && !isNoSpaceError(error) && !isOutOfDescriptorsError(error)) throw error;
        if (this.#isClosing) throw GIVEN_UP;
        if (isNotFoundError(error)) await this.#onMissing(command);
        else if (command.lane === 'log' || this.planner.waitsForSegment) this.#stall(error);
        await sleep(RETRY_MS);
      }
    }
  }

  /**
   * Recreates a missing segment file, because its batch would otherwise block the new log that is queued behind it.
   * data-files.ts recreates the folders and the sync mark.
   */
  async #onMissing(command: DiskCommand): Promise<void> {
    if (command.kind !== 'write' || command.lane === 'side') return;
    this.#missed.add(command.file);
    // If this fails, the write fails again and says why.
    await createZeroedFile(join(this.#dataDir, command.file), this.planner.segmentBytes).catch(() => undefined);
  }

  /** Returns no duration, so that the caller counts the wait as part of the write. */
  async #throughGate(command: DiskCommand): Promise<undefined> {
    this.#gatedFromMs[command.lane] = performance.now();
    try {
      await this.gate.pass();
    } finally {
      this.#gatedFromMs[command.lane] = null;
    }
    await this.#attempt(command);
  }

  #attempt(command: DiskCommand): Promise<number | undefined> {
    const isBatch = command.kind === 'write' && command.lane === 'log';
    return isBatch ? this.#thread.write(command, this.#isAwaited) : this.#throughPool(command);
  }

  async #throughPool(command: DiskCommand): Promise<undefined> {
    if (command.kind === 'remove') {
      await removeDurably(command.files.map((file) => join(this.#dataDir, file)));
      return undefined;
    }
    const path = join(this.#dataDir, command.file);
    if (command.kind === 'create') {
      this.#createdFromMs = performance.now();
      await createZeroedFile(path, command.sizeBytes);
      return undefined;
    }
    const { offset, bytes } = command;
    const handle = await open(path, WRITE_FLAGS);
    try {
      await writeFully(handle, Buffer.from(bytes), offset);
    } finally {
      await handle.close();
    }
    return undefined;
  }

  #stall(error: unknown): void {
    if (this.#stalled !== null && isNoSpaceError(this.#stalled.error) === isNoSpaceError(error)) return;
    this.#resume();
    this.#stalled = { error, fromMs: performance.now() };
    this.#events.onStalled(true, error);
  }

  #resume(): void {
    if (this.#stalled === null) return;
    this.#stalled = null;
    this.#events.onStalled(false, null);
  }

  #release(): void {
    if (this.#waiters.length === 0) return;
    const reached = this.#waiters.filter(({ isReached }) => isReached());
    this.#waiters = this.#waiters.filter((waiter) => !reached.includes(waiter));
    for (const { resolve } of reached) resolve();
  }

  #recordSyncedLater(): void {
    if (this.#isClosing || !this.planner.needsSyncRecord) return;
    this.#recordLengthTimer ??= setTimeout(() => {
      this.#recordLengthTimer = null;
      this.planner.recordLength();
      this.#pump('side');
    }, RECORD_SYNCED_AFTER_MS);
    this.#recordSyncedTimer ??= setTimeout(() => {
      this.#recordSyncedTimer = null;
      this.planner.recordSynced();
      this.#pump('log');
      this.#pump('side');
      this.#recordSyncedLater();
    }, RECORD_SYNCED_AFTER_MS);
  }
}

const GIVEN_UP = new Error('the log was closed while a write was being retried');

/**
 * Does synchronous writes off the event loop. A dedicated thread sleeps on shared memory, writes the given bytes with
 * O_DSYNC, and wakes the caller the same way. That saves one hop in each direction compared with libuv's pool, and
 * never queues behind the pool's other work (TLS keys, file reads, name look-ups). Waking the caller costs an iteration
 * of its event loop, so a write that nobody awaits is reported only when the loop next wakes for another reason.
 *
 * The thread's program is the text of one function, so that it is the same from source, in tests and in the one-file
 * bundle.
 */
import { Worker } from 'node:worker_threads';
import { reportInvariantViolation } from '../shared/basics/invariant.ts';

/** Int32 cells of the shared control block. The write's duration follows them as a float64. */
const cells = { asked: 0, answered: 1, memory: 2, length: 3, offset: 4, failed: 5, sent: 6 } as const;
const CONTROL_BYTES = 40;
const TOOK_AT = 32;
const KNOWN_MEMORIES = 16;

type ThreadRequest =
  | { readonly kind: 'memory'; readonly id: number; readonly bytes: Uint8Array }
  | { readonly kind: 'open'; readonly path: string; readonly flags: number }
  | { readonly kind: 'close' };

interface ThreadFailure {
  readonly message: string;
  readonly code: string | undefined;
}

interface ThreadData {
  readonly control: SharedArrayBuffer;
  readonly cells: typeof cells;
  readonly tookAt: number;
}

export interface SyncedWrite {
  /** Relative to the thread's folder, with `/` as separator. */
  readonly file: string;
  readonly offset: number;
  /** Must be backed by shared memory. */
  readonly bytes: Uint8Array;
}

export class DiskThread {
  readonly #worker: Worker;
  readonly #control = new SharedArrayBuffer(CONTROL_BYTES);
  readonly #cells = new Int32Array(this.#control, 0, TOOK_AT / 4);
  readonly #took = new Float64Array(this.#control, TOOK_AT, 1);
  readonly #folder: string;
  readonly #flags: number;
  /** The buffers that the thread has been given, indexed by their id. */
  readonly #memories: (ArrayBufferLike | undefined)[] = Array.from({ length: KNOWN_MEMORIES });
  #nextMemory = 0;
  #file = '';
  #failure: Error | null = null;
  #death: Error | null = null;
  #askedAtMs = 0;
  #isWriting = false;
  #awaitPendingWrite: (() => void) | null = null;
  readonly #ended: Promise<void>;

  /** `flags` are used to open files and must include O_DSYNC. */
  constructor({ folder, flags }: { folder: string; flags: number }) {
    this.#folder = folder;
    this.#flags = flags;
    const workerData: ThreadData = { control: this.#control, cells, tookAt: TOOK_AT };
    this.#worker = new Worker(`(${threadMain.toString()})()`, { eval: true, workerData, name: 'synod-log' });
    this.#worker.on('message', ({ message, code }: ThreadFailure) => {
      this.#failure = Object.assign(new Error(message), code === undefined ? {} : { code });
    });
    this.#ended = new Promise((resolve) => this.#worker.once('exit', () => resolve()));
    this.#worker.once('error', (error: Error) => this.#die(error));
    this.#worker.once('exit', () => this.#die(new Error('the thread that writes the log has ended')));
  }

  /**
   * Resolves with the milliseconds that the write itself took. One write at a time. Throws the system's error. If
   * `isAwaited` is false, the promise does not settle until `awaitPendingWrite` is called.
   */
  async write({ file, offset, bytes }: SyncedWrite, isAwaited = true): Promise<number> {
    if (this.#isWriting) reportInvariantViolation('the log has one write in flight', { offset });
    if (this.#file !== file) {
      this.#send({ kind: 'open', path: `${this.#folder}/${file}`, flags: this.#flags });
      this.#file = file;
    }
    const control = this.#cells;
    control[cells.memory] = this.#bufferIdOf(bytes);
    control[cells.length] = bytes.length;
    control[cells.offset] = offset;
    await this.#ask(isAwaited);
    if (control[cells.failed] === 0) return this.#took[0] as number;
    this.#file = '';
    throw await this.#reason();
  }

  /** Starts waiting for the write in progress to complete. */
  awaitPendingWrite(): void {
    this.#awaitPendingWrite?.();
    this.#awaitPendingWrite = null;
  }

  /** How long the write in progress has lasted; 0 when the thread has nothing to do. */
  writingForMs(nowMs: number): number {
    const isIdle = Atomics.load(this.#cells, cells.answered) === Atomics.load(this.#cells, cells.asked);
    return isIdle ? 0 : nowMs - this.#askedAtMs;
  }

  async close(): Promise<void> {
    this.#send({ kind: 'close' });
    Atomics.add(this.#cells, cells.asked, 1);
    Atomics.notify(this.#cells, cells.asked);
    await this.#ended;
  }

  #send(message: ThreadRequest): void {
    this.#worker.postMessage(message);
    Atomics.add(this.#cells, cells.sent, 1);
  }

  async #ask(isAwaited: boolean): Promise<void> {
    if (this.#death !== null) throw this.#death;
    const control = this.#cells;
    this.#askedAtMs = performance.now();
    const before = Atomics.add(control, cells.asked, 1);
    Atomics.notify(control, cells.asked);
    this.#isWriting = true;
    if (!isAwaited)
      await new Promise<void>((resolve) => {
        this.#awaitPendingWrite = resolve;
      });
    const answer = Atomics.waitAsync(control, cells.answered, before);
    if (answer.async) await answer.value;
    this.#isWriting = false;
  }

  /** The thread sends its error before it answers, but the message arrives in another event loop iteration. */
  async #reason(): Promise<Error> {
    while (this.#failure === null && this.#death === null) await new Promise((resolve) => setImmediate(resolve));
    const failure = this.#failure ?? this.#death;
    this.#failure = null;
    return failure as Error;
  }

  #bufferIdOf(bytes: Uint8Array): number {
    const known = this.#memories.indexOf(bytes.buffer);
    if (known >= 0) return known;
    const id = this.#nextMemory;
    this.#nextMemory = (id + 1) % KNOWN_MEMORIES;
    this.#memories[id] = bytes.buffer;
    this.#send({ kind: 'memory', id, bytes: new Uint8Array(bytes.buffer) });
    return id;
  }

  #die(error: Error): void {
    this.#death ??= error;
    this.#cells[cells.failed] = 1;
    Atomics.add(this.#cells, cells.answered, 1);
    Atomics.notify(this.#cells, cells.answered);
  }
}

/** Runs in the thread; may use nothing from outside itself. */
function threadMain(): void {
  const { workerData, parentPort, receiveMessageOnPort } = process.getBuiltinModule('node:worker_threads');
  const fs = process.getBuiltinModule('node:fs');
  // The global `performance` is a getter, and this code always runs cold, so import it directly.
  const { performance } = process.getBuiltinModule('node:perf_hooks');
  const { control, cells: cell, tookAt } = workerData as ThreadData;
  const shared = new Int32Array(control, 0, tookAt / 4);
  const took = new Float64Array(control, tookAt, 1);
  const memories = new Map<number, Uint8Array>();
  let file: number | null = null;
  const close = () => {
    if (file !== null) fs.closeSync(file);
    file = null;
  };
  /** Handles queued messages. Returns false when the thread must exit. */
  const listen = (): boolean => {
    for (;;) {
      const received = parentPort === null ? undefined : receiveMessageOnPort(parentPort);
      if (received === undefined) return true;
      const message = received.message as ThreadRequest;
      if (message.kind === 'close') return false;
      if (message.kind === 'memory') memories.set(message.id, message.bytes);
      else {
        close();
        file = fs.openSync(message.path, message.flags);
      }
    }
  };
  const write = (): void => {
    const bytes = memories.get(shared[cell.memory] as number);
    if (bytes === undefined || file === null) throw new Error('the log thread was not told what to write where');
    const length = shared[cell.length] as number;
    const offset = shared[cell.offset] as number;
    for (let done = 0; done < length;) {
      const written = fs.writeSync(file, bytes, done, length - done, offset + done);
      if (written === 0) throw new Error(`nothing was written at offset ${offset + done}`);
      done += written;
    }
  };
  let receivedCount = 0;
  for (let seen = 0; ;) {
    Atomics.wait(shared, cell.asked, seen);
    seen = Atomics.load(shared, cell.asked);
    shared[cell.failed] = 0;
    const startedMs = performance.now();
    try {
      const sentCount = Atomics.load(shared, cell.sent);
      if (sentCount !== receivedCount && !listen()) break;
      receivedCount = sentCount;
      write();
    } catch (error) {
      // An Error object loses its `code` when it is sent between threads.
      const { message, code } = error as NodeJS.ErrnoException;
      parentPort?.postMessage({ message, code });
      shared[cell.failed] = 1;
    }
    took[0] = performance.now() - startedMs;
    Atomics.store(shared, cell.answered, seen);
    Atomics.notify(shared, cell.answered);
  }
  close();
}

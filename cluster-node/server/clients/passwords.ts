/**
 * Hashes and checks passwords in a thread, which starts on first use: one bcrypt hash takes longer than a heartbeat.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import { NodeUnavailableError, type PasswordCaller, type PasswordHasher } from '../api/backend/backend.ts';
import type { PasswordHashJob } from './password-thread.ts';
import { FairQueue, NO_CLIENT } from '../api/limits/fair-queue.ts';

/** A longer queue would not finish before its calls time out. */
const MAX_WAITING = 64;
/** Up to this queue length, a client with no queued job is still admitted. It need not wait for the whole queue. */
const MAX_WAITING_CLIENTS = 256;
const REMEMBERED_CHECKS = 1024;
/** Passwords are cut to this length. That changes no result: bcrypt reads only 72 bytes, and a character takes at least one. */
const READ_CHARACTERS = 73;

/** Beyond this many callers, a shared check is never dropped. */
const MAX_TRACKED_CALLERS = 64;

const NO_CALLER: PasswordCaller = { owner: NO_CLIENT, isCallerGone: () => false };

type Task = PromiseWithResolvers<unknown> & { readonly job: PasswordHashJob; readonly callers: PasswordCaller[] };

interface Check {
  readonly isRight: Promise<boolean>;
  /** Emptied when the check has ended. */
  readonly callers: PasswordCaller[];
}

export class ThreadedPasswordHasher implements PasswordHasher {
  readonly #waiting = new FairQueue<Task>();
  #running: Task | undefined;
  /** Running and successful checks by a keyed digest, so that a thousand clients of one user cost one hash. */
  readonly #checks = new Map<string, Check>();
  readonly #digestKey = randomBytes(32);
  #worker: Worker | null = null;

  async hash(password: string): Promise<string> {
    return String(await this.#ask({ password }, [NO_CALLER]));
  }

  matches(password: string, hash: string, caller = NO_CALLER): Promise<boolean> {
    const job = { password: password.slice(0, READ_CHARACTERS), hash };
    const digest = createHmac('sha256', this.#digestKey).update(JSON.stringify(job)).digest('base64');
    const known = this.#checks.get(digest);
    if (known !== undefined) {
      const { length } = known.callers;
      if (length > 0)
        known.callers[Math.min(length, MAX_TRACKED_CALLERS)] = length < MAX_TRACKED_CALLERS ? caller : NO_CALLER;
      return known.isRight;
    }
    if (this.#checks.size >= REMEMBERED_CHECKS) this.#checks.clear();
    const callers = [caller];
    const isRight = this.#ask(job, callers).then((answer) => answer === true);
    const forget = () => this.#checks.delete(digest);
    this.#checks.set(digest, { isRight, callers });
    isRight.then((answer) => (answer ? callers.splice(0) : forget()), forget);
    return isRight;
  }

  async #ask(job: PasswordHashJob, callers: PasswordCaller[]): Promise<unknown> {
    const { owner } = callers[0] ?? NO_CALLER;
    const maxWaiting = this.#waiting.has(owner) ? MAX_WAITING : MAX_WAITING_CLIENTS;
    if (this.#waiting.size >= maxWaiting) throw new NodeUnavailableError('busy', false);
    const task = { ...Promise.withResolvers<unknown>(), job, callers };
    this.#waiting.push(owner, task);
    if (this.#running === undefined) this.#runNext();
    return await task.promise;
  }

  #runNext(): void {
    this.#waiting.removeIf(({ callers, reject }) => {
      const isAbandoned = callers.every(({ isCallerGone }) => isCallerGone());
      if (isAbandoned) reject(new NodeUnavailableError('timeout', false));
      return isAbandoned;
    });
    this.#running = this.#waiting.shift();
    if (this.#running !== undefined) (this.#worker ??= this.#start()).postMessage(this.#running.job);
  }

  /** The node is shipped as one file, so the thread runs this same program. */
  #start(): Worker {
    const worker = new Worker(process.argv[1] ?? '', { argv: ['password-thread'], name: 'synod-passwords' });
    let reason = 'no reason is known';
    worker.on('message', (answer: unknown) => {
      this.#running?.resolve(answer);
      this.#runNext();
    });
    worker.on('error', (error) => (reason = String(error)));
    worker.on('exit', () => {
      this.#worker = null;
      this.#running?.reject(new Error(`the thread for passwords ended: ${reason}`));
      this.#runNext();
    });
    worker.unref();
    return worker;
  }
}

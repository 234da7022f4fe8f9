/**
 * Hashes and checks passwords in a thread, which starts on first use: one bcrypt hash takes longer than a heartbeat.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import { NodeUnavailableError, type PasswordHasher } from '../api/backend/backend.ts';
import type { PasswordHashJob } from './password-thread.ts';
import { FairQueue, NO_CLIENT } from '../api/limits/fair-queue.ts';

/** A longer queue would not finish before its calls time out. */
const MAX_WAITING = 64;
/** Up to this queue length, a client with no queued job is still admitted. It need not wait for the whole queue. */
const MAX_WAITING_CLIENTS = 256;
const REMEMBERED_CHECKS = 1024;
/** Passwords are cut to this length. That changes no result: bcrypt reads only 72 bytes, and a character takes at least one. */
const READ_CHARACTERS = 73;

type Task = PromiseWithResolvers<unknown> & { readonly job: PasswordHashJob };

export class ThreadedPasswordHasher implements PasswordHasher {
  readonly #waiting = new FairQueue<Task>();
  #running: Task | undefined;
  /** Running and successful checks by a keyed digest, so that a thousand clients of one user cost one hash. */
  readonly #checks = new Map<string, Promise<boolean>>();
  readonly #digestKey = randomBytes(32);
  #worker: Worker | null = null;

  async hash(password: string): Promise<string> {
    return String(await this.#ask({ password }));
  }

  matches(password: string, hash: string, owner = NO_CLIENT): Promise<boolean> {
    const job = { password: password.slice(0, READ_CHARACTERS), hash };
    const digest = createHmac('sha256', this.#digestKey).update(JSON.stringify(job)).digest('base64');
    const known = this.#checks.get(digest);
    if (known !== undefined) return known;
    if (this.#checks.size >= REMEMBERED_CHECKS) this.#checks.clear();
    const check = this.#ask(job, owner).then((answer) => answer === true);
    const forget = () => this.#checks.delete(digest);
    this.#checks.set(digest, check);
    check.then((isRight) => isRight || forget(), forget);
    return check;
  }

  async #ask(job: PasswordHashJob, owner = NO_CLIENT): Promise<unknown> {
    const maxWaiting = this.#waiting.has(owner) ? MAX_WAITING : MAX_WAITING_CLIENTS;
    if (this.#waiting.size >= maxWaiting) throw new NodeUnavailableError('busy', false);
    const task = { ...Promise.withResolvers<unknown>(), job };
    this.#waiting.push(owner, task);
    if (this.#running === undefined) this.#runNext();
    return await task.promise;
  }

  #runNext(): void {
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

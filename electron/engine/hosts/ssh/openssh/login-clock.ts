/** Limits the time of a login, without the time spent waiting for the operator. Also ends when the caller aborts. */
import { ProgressTimeout } from '../../../../../cluster-node/shared/basics/progress-timeout.ts';
import { SshError } from '../basics/ssh-error.ts';

export interface LoginTimerOptions {
  host: string;
  timeoutMs: number;
  signal: AbortSignal | undefined;
}

export class LoginTimer {
  /** Rejects with SshError `timeout` or `aborted`. Never resolves. */
  readonly expired: Promise<never>;
  readonly #parts: LoginTimerOptions;
  readonly #reject: (error: SshError) => void;
  #patience: ProgressTimeout | undefined;
  #secretsWaitedFor = 0;
  readonly #onAbort = (): void => this.#reject(this.#aborted());

  constructor(parts: LoginTimerOptions) {
    this.#parts = parts;
    const { promise, reject } = Promise.withResolvers<never>();
    this.expired = promise;
    this.#reject = reject;
    promise.catch(() => {});
    parts.signal?.addEventListener('abort', this.#onAbort, { once: true });
    if (parts.signal?.aborted === true) this.#onAbort();
    this.#start();
  }

  waitingForSecret(waiting: boolean): void {
    this.#secretsWaitedFor += waiting ? 1 : -1;
    this.#patience?.stop();
    if (this.#secretsWaitedFor === 0) this.#start();
  }

  stop(): void {
    this.#patience?.stop();
    this.#parts.signal?.removeEventListener('abort', this.#onAbort);
  }

  #start(): void {
    this.#patience = new ProgressTimeout(this.#parts.timeoutMs, () => this.#reject(this.#timedOut()));
  }

  #timedOut(): SshError {
    const { host, timeoutMs } = this.#parts;
    return new SshError({
      kind: 'timeout',
      host,
      problem: `ssh did not log in within ${timeoutMs} ms`,
      nextStep:
        'Check the address, that the host is up and not frozen, and that no firewall blocks the port; then try again.',
    });
  }

  #aborted(): SshError {
    return new SshError({
      kind: 'aborted',
      host: this.#parts.host,
      problem: 'connecting was cancelled',
      nextStep: 'Nothing was run. You can try again at any time.',
    });
  }
}

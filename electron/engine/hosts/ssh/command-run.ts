/**
 * Runs one command on an open connection: sends it, writes its stdin, collects limited output, and judges how it
 * ended.
 */
import type { Readable, Writable } from 'node:stream';
import { ProgressTimeout } from '../../../../cluster-node/shared/basics/progress-timeout.ts';
import { formatBytes, formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { CommandExit, RunningCommand } from './basics/link.ts';
import { hasOutputMarker, streamAfterMarker, outputAfterMarker } from './basics/own-output.ts';
import { INITIAL_SEND_WINDOW_BYTES, sendPaced } from './basics/paced-send.ts';
import type { ShellCommand } from './basics/shell-command.ts';
import { SshError, type SshErrorDetails } from './basics/ssh-error.ts';

export interface ExecOptions {
  /** Exit codes that are not a failure. Default: [0]. */
  expectedExitCodes?: readonly number[] | undefined;
  /** Written to the command's stdin, which is then closed. Default: closed immediately. */
  stdin?: string | Uint8Array | Readable | undefined;
  /** Receives all of stdout, and is ended when stdout ends. The result's `stdout` then holds only the beginning. */
  stdoutTo?: Writable | undefined;
  /** Called with the number of `stdin` bytes that have reached the host, if `stdin` is a stream or is long. */
  onArrived?: ((bytes: number) => void) | undefined;
  /** How long the command may go without input, output and use of the CPU. Default: `progressTimeoutsMs.script`. */
  patienceMs?: number | undefined;
  /** Replaces `patienceMs` where elapsed time matters: a limit on the total time, including connecting. */
  timeoutMs?: number | undefined;
  /** Names the command in errors, in place of a script of many lines. */
  shownAs?: string | undefined;
  /** Maximum size of stdout and of stderr, in bytes. Default: 4 MiB. Longer output is an error and is never cut. */
  maxOutputBytes?: number | undefined;
  signal?: AbortSignal | undefined;
}

export interface ExecResult {
  exitCode: number;
  stdout: string;
  stderr: string;
}

interface RunDeps {
  /** Why the connection has ended. null: it has not. */
  lost: () => SshError | null;
  measureCpu: () => Promise<number | null>;
}

const DEFAULT_MAX_OUTPUT_BYTES = 4 << 20;
const SENT_BUT_UNKNOWN = 'It may or may not have taken effect: check the host before you repeat it.';

/** One run on one channel. */
export class CommandRun {
  readonly #place: { host: string; command: ShellCommand };
  readonly #options: ExecOptions;
  readonly #output = { stdout: new BoundedBytes(), stderr: new BoundedBytes() };
  #patience: ProgressTimeout | undefined;
  #sentBytes = 0;
  #receivedBytes = 0;

  constructor(place: { host: string; command: ShellCommand }, options: ExecOptions) {
    this.#place = place;
    this.#options = options;
  }

  async on(running: RunningCommand, deps: RunDeps): Promise<ExecResult> {
    const { signal, timeoutMs, patienceMs = progressTimeoutsMs.script } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const stop = (error: SshError): void => {
      reject(error);
      running.stop();
    };
    const onAbort = (): void => stop(this.#aborted());
    this.#patience =
      timeoutMs === undefined
        ? new ProgressTimeout(patienceMs, () => stop(this.#stalled(patienceMs)), { measure: deps.measureCpu })
        : new ProgressTimeout(timeoutMs, () => stop(this.#timedOut(timeoutMs)));
    signal?.addEventListener('abort', onAbort, { once: true });
    try {
      this.#collect(running, stop);
      this.#feed(running, stop);
      void running.closed.then(resolve);
      if (signal?.aborted === true) onAbort();
      await promise;
    } finally {
      this.#patience.stop();
      signal?.removeEventListener('abort', onAbort);
    }
    return this.#judge(running.exit, deps.lost());
  }

  #collect(running: RunningCommand, stop: (error: SshError) => void): void {
    const maxBytes = this.#options.maxOutputBytes ?? DEFAULT_MAX_OUTPUT_BYTES;
    const take = (bytes: BoundedBytes, chunk: Buffer): void => {
      this.#sawProgress();
      if (!bytes.add(chunk, maxBytes)) stop(this.#tooMuch(maxBytes));
    };
    running.stderr.on('data', (chunk: Buffer) => take(this.#output.stderr, chunk));
    const { stdoutTo } = this.#options;
    if (stdoutTo === undefined) {
      running.stdout.on('data', (chunk: Buffer) => take(this.#output.stdout, chunk));
      return;
    }
    running.stdout.on('data', (chunk: Buffer) => {
      this.#sawProgress();
      this.#receivedBytes += chunk.length;
      this.#output.stdout.add(chunk, maxBytes);
    });
    const nextStep = 'Free some disk space on this computer, and run the step again.';
    const fail = (cause: Error) =>
      stop(this.#error('localFile', `the output could not be stored: ${cause.message}`, { nextStep, cause }));
    streamAfterMarker(running.stdout).on('error', fail).pipe(stdoutTo).on('error', fail);
  }

  #feed(running: RunningCommand, stop: (error: SshError) => void): void {
    const { stdin = '', onArrived } = this.#options;
    const isWhole = typeof stdin === 'string' || stdin instanceof Uint8Array;
    if (isWhole && stdin.length <= INITIAL_SEND_WINDOW_BYTES) return void running.stdin.end(stdin);
    let isClosed = false;
    // A command may end before it has read everything. Then the source must be closed.
    void running.closed.then(() => {
      isClosed = true;
      if (!isWhole) stdin.destroy();
    });
    const arrived = (bytes: number) => {
      if (isClosed) return;
      this.#sentBytes = bytes;
      this.#sawProgress();
      onArrived?.(bytes);
    };
    const line = { to: running.stdin, confirm: running.confirm, onArrived: arrived };
    sendPaced(isWhole ? [Buffer.from(stdin)] : stdin, line).then(
      () => running.stdin.end(),
      (cause) => isClosed || stop(this.#error('localFile', 'the input for the command could not be read', { cause })),
    );
  }

  #sawProgress(): void {
    if (this.#options.timeoutMs === undefined) this.#patience?.progress();
  }

  /** Describes a transfer's progress, as the end of a sentence. Empty unless the command is a transfer. */
  #howFar(): string {
    if (this.#sentBytes > 0) return `, after ${formatBytes(this.#sentBytes)} had reached the host`;
    return this.#receivedBytes > 0 ? `, after ${formatBytes(this.#receivedBytes)} had been received from the host` : '';
  }

  #judge(exit: CommandExit | null, lost: SshError | null): ExecResult {
    if (exit === null) {
      throw this.#error('outcomeUnknown', `the connection closed while the command was running${this.#howFar()}`, {
        nextStep: SENT_BUT_UNKNOWN,
        cause: lost,
      });
    }
    const expected = this.#options.expectedExitCodes ?? [0];
    if (exit.code === null)
      throw this.#error('commandFailed', `the command was terminated by ${exit.signal ?? 'a signal'}`);
    if (!expected.includes(exit.code)) {
      if (!hasOutputMarker(this.#output.stdout.bytes())) throw this.#notBegun();
      throw this.#error('commandFailed', `the command failed with exit code ${exit.code}`, { exitCode: exit.code });
    }
    const { stdout, stderr } = this.#output;
    return { exitCode: exit.code, stdout: outputAfterMarker(stdout.bytes()).toString('utf8'), stderr: stderr.text() };
  }

  /** The host answered and ended without starting the command: the password has expired, or the login has no shell. */
  #notBegun(): SshError {
    const { stdout, stderr } = this.#output;
    const said = `${stdout.text()}\n${stderr.text()}`.trim().split('\n').at(-1) ?? '';
    return new SshError({
      kind: 'authFailed',
      host: this.#place.host,
      problem: `the host accepts the login, but does not run commands for this user: ${said || 'no reason was given'}`,
      nextStep:
        'Log in to the host manually with ssh, follow its prompts (for example, to set a new password), and try again.',
    });
  }

  #timedOut(timeoutMs: number): SshError {
    const cause = new Error(`not finished within ${timeoutMs} ms`);
    const problem = `the command had not finished after ${timeoutMs} ms`;
    return this.#error('outcomeUnknown', problem, { nextStep: SENT_BUT_UNKNOWN, cause });
  }

  #stalled(patienceMs: number): SshError {
    const problem = `the command printed nothing and showed no activity for ${formatDuration(patienceMs)}${this.#howFar()}`;
    return this.#error('outcomeUnknown', problem, { nextStep: SENT_BUT_UNKNOWN });
  }

  #aborted(): SshError {
    return this.#error('aborted', 'the command was cancelled', { nextStep: SENT_BUT_UNKNOWN });
  }

  #tooMuch(maxBytes: number): SshError {
    const nextStep = 'Request less data: this much output was not expected.';
    return this.#error('outputTooLarge', `the command wrote more than ${maxBytes} bytes`, { nextStep });
  }

  #error(kind: SshErrorDetails['kind'], problem: string, more: Partial<SshErrorDetails> = {}): SshError {
    const nextStep = 'Read the output of the command, fix the problem on the host, and run the step again.';
    const { host } = this.#place;
    const command = this.#options.shownAs ?? this.#place.command;
    return new SshError({ kind, problem, host, command, stderr: this.#output.stderr.text(), nextStep, ...more });
  }
}

class BoundedBytes {
  readonly #chunks: Buffer[] = [];
  #length = 0;

  /** Returns false, and stores nothing, if the total would exceed `maxBytes`. */
  add(chunk: Buffer, maxBytes: number): boolean {
    if (this.#length + chunk.length > maxBytes) return false;
    this.#length += chunk.length;
    this.#chunks.push(chunk);
    return true;
  }

  bytes(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  text(): string {
    return this.bytes().toString('utf8');
  }
}

/** A running OpenSSH client. It ends with the engine, even if that is killed, and its folder is removed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { type Duplex, pipeline, type Writable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { callerEnvironment } from '../../../state/computer/caller.ts';

/**
 * Shell code that runs ssh. A background shell waits until the engine closes its end of fd 3. Then it ends the
 * process group, which also contains its ProxyCommand, and deletes the folder.
 */
const LAUNCH = `(trap '' TERM; read -r line; kill -TERM 0; rm -rf -- "$0") <&3 >/dev/null 2>&1 & exec 3<&-; exec "$@"`;
const MAX_STDERR_CHARACTERS = 16_384;
const MAX_REST_MS = 1000;
/** On a dead network, the client would wait for an answer when it closes the connection. */
const MAX_GOODBYE_MS = 2000;

export interface OpenSshCommand {
  program: string;
  args: readonly string[];
  /** Created for this process and deleted at its end. */
  folder: string;
  environment?: Readonly<Record<string, string>>;
  /** The connection to the host, if ssh does not open one itself. It is closed when ssh ends. */
  stream?: Duplex | undefined;
}

export class OpenSshProcess {
  /** Resolves with its stderr when it has ended. The folder exists until `end` or `kill`. */
  readonly ended: Promise<string>;
  readonly #child: ChildProcess;
  readonly #folder: string;
  readonly #lifeline: Writable;
  #stderr = '';

  /** Starts it in a new session, so it has no terminal to ask questions. */
  constructor({ program, args, folder, environment, stream }: OpenSshCommand) {
    const ends = stream === undefined ? 'ignore' : 'pipe';
    const child = spawn('/bin/sh', ['-c', LAUNCH, folder, program, ...args], {
      stdio: [ends, ends, 'pipe', 'pipe'],
      detached: true,
      env: { ...callerEnvironment(), ...environment },
    });
    this.#child = child;
    this.#folder = folder;
    this.#lifeline = child.stdio[3] as Writable;
    this.#lifeline.on('error', () => {});
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-MAX_STDERR_CHARACTERS);
    });
    const exited = new Promise<void>((resolve) => {
      child.once('exit', () => resolve());
      child.once('error', (error) => {
        this.#stderr += error.message;
        resolve();
      });
    });
    const saidAll = new Promise<void>((resolve) => child.stderr?.once('close', () => resolve()));
    // A ProxyCommand shares this stderr and normally ends as well. This does not wait for one that does not.
    this.ended = exited
      .then(async () => await Promise.race([saidAll, delay(MAX_REST_MS, undefined, { ref: false })]))
      .then(() => this.#stderr);
    // An error of either side ends the connection, and ssh then reports that.
    if (stream && child.stdin && child.stdout) pipeline(child.stdout, stream, child.stdin, () => {});
    void this.ended.then(() => stream?.destroy());
  }

  /** Closes the connection properly. */
  end(): void {
    this.#lifeline.destroy();
    const timer = setTimeout(() => this.kill(), MAX_GOODBYE_MS).unref();
    void this.ended.then(() => clearTimeout(timer));
  }

  /** Kills the client, which may hang. */
  kill(): void {
    this.#child.kill('SIGKILL');
    this.#lifeline.destroy();
    // Right after the start, the background shell does not exist yet, so it cannot delete the folder.
    void this.ended.then(async () => await rm(this.#folder, { recursive: true, force: true })).catch(() => {});
  }
}

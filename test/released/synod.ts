/** Calls a built `synod` whose home, state and current folder are all inside one temporary folder. */
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { synodArguments } from '../fixtures/built.ts';

/** In place of the exit code of a process that a signal ended. */
export const KILLED = -1;

export interface Output {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export class Synod {
  readonly #script: string;
  readonly #place: { cwd: string; env: NodeJS.ProcessEnv };
  #caller: ChildProcess | null = null;
  #isCalling = false;

  constructor(script: string, folder: string, stateDir = join(folder, 'state')) {
    const { PATH, NODE_COMPILE_CACHE } = process.env;
    this.#script = script;
    const env = {
      PATH,
      NODE_COMPILE_CACHE,
      HOME: folder,
      TMPDIR: folder,
      SYNOD_STATE: stateDir,
      NODE_NO_WARNINGS: '1',
    };
    this.#place = { cwd: folder, env };
  }

  /** Starts a process. `stop` presses Ctrl-C. */
  start(words: readonly string[], stdin = '') {
    const child = spawn(process.execPath, [...synodArguments(this.#script), ...words], this.#place);
    const written = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) child[name].on('data', (chunk) => (written[name] += chunk));
    // A call that is refused ends without reading.
    child.stdin.on('error', () => {}).end(stdin);
    const ended = once(child, 'close').then((): Output => ({ exitCode: child.exitCode ?? KILLED, ...written }));
    const stop = (): Promise<Output> => {
      child.kill('SIGINT');
      return ended;
    };
    return { ended, stop, printed: Promise.race([once(child.stdout, 'data'), ended]) };
  }

  /** Without a process of its own, so without standard input and signals. A call beside another one does get a process. */
  async callQuickly(words: readonly string[]): Promise<Output> {
    if (this.#isCalling) return this.start(words).ended;
    this.#isCalling = true;
    const caller = (this.#caller ??= fork(join(import.meta.dirname, 'caller.ts'), [this.#script], {
      ...this.#place,
      execArgv: [],
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    }));
    const died = new AbortController();
    const onExit = () => died.abort(new Error(`synod ${words.join(' ')} ended its process`));
    caller.once('exit', onExit).send(words);
    const [output] = await once(caller, 'message', { signal: died.signal });
    caller.off('exit', onExit);
    this.#isCalling = false;
    return output as Output;
  }

  close(): void {
    this.#caller?.kill();
  }
}

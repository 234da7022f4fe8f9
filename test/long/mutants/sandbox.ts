/**
 * A copy of the tree in which tests run within limits. If root starts them, they run under an unused user id that owns
 * only the copy's `scratch` folder. No limit is in wall time, because a busy machine would then count as a hang.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { chownSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { root } from '../../fixtures/built.ts';
import { killProcessTree, processUsage } from './process-tree.ts';
import type { Failure, RunRequest, RunResult } from './vitest-host.ts';

export interface Limits {
  readonly cpuSeconds: number;
  /** Time in which no thread has anything to do. */
  readonly idleSeconds: number;
}

const TREE = ['app', 'cluster-node', 'electron', 'test', 'package.json'];
const MAX_RESIDENT_BYTES = 3 * 2 ** 30;
const MAX_FILE_BYTES = 8 * 2 ** 30;
const POLL_MS = 250;
const userId = randomInt(61_184, 65_520);

export const canChangeUser = process.getuid?.() === 0;

/** Makes `count` identical sandboxes in `folder`. The tests' user may be unable to read anything in the checkout. */
export function createSandboxes(folder: string, count: number): [Sandbox, ...Sandbox[]] {
  const modules = [join(root, 'node_modules/'), folder];
  if (spawnSync('cp', ['-al', ...modules]).status !== 0) execFileSync('cp', ['-an', ...modules]);
  cpSync(process.execPath, join(folder, 'node'));
  const first = join(folder, '0');
  return [
    new Sandbox(first, root),
    ...Array.from({ length: count - 1 }, (_, index) => new Sandbox(join(folder, String(index + 1)), first)),
  ];
}

export class Sandbox {
  readonly folder: string;
  cpuSeconds = 0;
  #host: ChildProcess | null = null;
  #isMeasuring = false;

  constructor(folder: string, original: string) {
    this.folder = folder;
    for (const name of TREE) cpSync(join(original, name), join(folder, name), { recursive: true });
    this.#emptyFolder('scratch');
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8');
  }

  /** Gives files another content while `work` runs. */
  async withFiles<T>(files: ReadonlyMap<string, string>, work: () => Promise<T>): Promise<T> {
    const originals = new Map([...files.keys()].map((file) => [file, this.read(file)]));
    for (const [file, content] of files) writeFileSync(join(this.folder, file), content);
    try {
      return await work();
    } finally {
      for (const [file, content] of originals) writeFileSync(join(this.folder, file), content);
    }
  }

  /** Whether later runs report each test's CPU time and hits. */
  setMeasuring(isMeasuring: boolean): void {
    this.stop();
    this.#isMeasuring = isMeasuring;
  }

  async run(request: RunRequest, limits: Limits): Promise<RunResult> {
    this.#emptyFolder('scratch/tmp');
    this.#host ??= this.#start();
    const host = this.#host;
    const { promise, resolve, reject } = Promise.withResolvers<RunResult>();
    const usage = () => (host.pid === undefined ? null : processUsage(host.pid));
    let firstCpuSeconds = usage()?.cpuSeconds;
    let cpuSeconds = 0;
    let idleSeconds = 0;
    const exceededLimit = (): Failure['kind'] | null => {
      const now = usage();
      if (!now) return null;
      firstCpuSeconds ??= now.cpuSeconds;
      cpuSeconds = now.cpuSeconds - firstCpuSeconds;
      if (!now.isBusy) idleSeconds += POLL_MS / 1000;
      if (cpuSeconds > limits.cpuSeconds) return 'cpuLimit';
      if (idleSeconds > limits.idleSeconds) return 'idleLimit';
      return now.residentBytes > MAX_RESIDENT_BYTES ? 'memoryLimit' : null;
    };
    const timer = setInterval(() => {
      const kind = exceededLimit();
      if (!kind) return;
      this.stop();
      resolve({ passed: [], failure: { kind, message: `stopped after ${cpuSeconds.toFixed(1)} CPU seconds` } });
    }, POLL_MS);
    const onExit = () => reject(new Error(`vitest has exited in ${this.folder}`));
    host.once('message', resolve).once('exit', onExit).send(request);
    try {
      return await promise;
    } finally {
      clearInterval(timer);
      host.off('exit', onExit);
      if (this.#host) exceededLimit();
      this.cpuSeconds += cpuSeconds;
    }
  }

  stop(): void {
    if (this.#host?.pid && this.#host.connected) killProcessTree(this.#host.pid);
    this.#host = null;
  }

  #start(): ChildProcess {
    const scripts = join(this.folder, relative(root, import.meta.dirname));
    const scratch = join(this.folder, 'scratch');
    const command = ['../node', join(scripts, 'vitest-host.ts'), ...(this.#isMeasuring ? ['--measure'] : [])];
    return spawn('prlimit', [`--fsize=${MAX_FILE_BYTES}`, '--core=0', ...command], {
      cwd: this.folder,
      stdio: ['ignore', 'ignore', this.#isMeasuring ? 'inherit' : 'ignore', 'ipc'],
      ...(canChangeUser && { uid: userId, gid: userId }),
      env: {
        PATH: process.env['PATH'],
        HOME: scratch,
        TMPDIR: join(scratch, 'tmp'),
        NODE_COMPILE_CACHE: join(scratch, 'compiled'),
        NODE_OPTIONS: `--no-warnings ${this.#isMeasuring ? `--require "${join(scripts, 'probe.ts')}"` : ''}`,
      },
    });
  }

  #emptyFolder(name: string): void {
    const path = join(this.folder, name);
    rmSync(path, { recursive: true, force: true, maxRetries: 5 });
    mkdirSync(path);
    if (canChangeUser) chownSync(path, userId, userId);
  }
}

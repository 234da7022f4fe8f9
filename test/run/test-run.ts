/** What the test commands share: a temporary folder, programs that run in it, and an end that leaves nothing behind. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { root } from '../fixtures/built.ts';
import { findElectron } from './setup/places.ts';
import { newRunId, ownProcessesFromNow } from './process-marks.ts';

/** The nodes' unix sockets lie deep below the run's folder, and their paths may have 100 bytes. */
const LONGEST_PARENT_BYTES = 16;
const PERSONAL_VARIABLES = /^(XDG_\w+|SSH_\w+|SYNOD_STATE|(WAYLAND_)?DISPLAY|DBUS_\w+|\w+_proxy)$/i;

export const isLinux = process.platform === 'linux';
export const say = (line: string): void => void process.stdout.write(`${line}\n`);

let isInterrupted = false;

/** Removes what the tests have left, and says whether that has succeeded. No test can run afterwards. */
export type CleanUp = () => Promise<boolean>;

/**
 * Runs `tests`, which says whether all have passed. Then cleans up and exits, also after a signal. `tests` cleans up
 * itself if its verdict must cover that.
 */
export async function testRun(tests: (cleanUp: CleanUp) => Promise<boolean>): Promise<never> {
  const interrupted = new Promise<number>((resolve) => {
    const interrupt = (signal: keyof typeof constants.signals) => {
      isInterrupted = true;
      resolve(128 + constants.signals[signal]);
    };
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, interrupt);
    process.stdout.on('error', () => interrupt('SIGPIPE'));
  });
  const folder = await makeFolder().catch(({ message }: Error) => {
    say(`The tests cannot make their temporary folder: ${message}. Set TMPDIR to a folder that you can write to.`);
    return process.exit(1);
  });
  const cleanUp = isLinux
    ? startSweeper(folder)
    : async () => (rmSync(folder, { recursive: true, force: true, maxRetries: 3 }), true);
  const electron = findElectron();
  Object.assign(process.env, {
    TMPDIR: folder,
    PATH: `${join(root, 'node_modules/.bin')}${delimiter}${process.env['PATH']}`,
    ...(electron && { ELECTRON_OVERRIDE_DIST_PATH: electron }),
  });
  const exitCode = await Promise.race([interrupted, tests(cleanUp).then((hasPassed) => (hasPassed ? 0 : 1))]);
  if (isInterrupted) say('\nInterrupted. Removing what the tests have started …');
  process.exit(Math.max(exitCode, (await cleanUp()) ? 0 : 1));
}

async function makeFolder(): Promise<string> {
  const preferred = realpathSync(tmpdir());
  const parent = isLinux && Buffer.byteLength(preferred) > LONGEST_PARENT_BYTES ? realpathSync('/tmp') : preferred;
  const folder = await mkdtemp(join(parent, 'sy-'));
  // Root runs some programs as other users. They get what /tmp would give them.
  if (process.getuid?.() === 0) chmodSync(folder, 0o1777);
  return folder;
}

function startSweeper(folder: string): CleanUp {
  const runId = newRunId();
  const words = [join(import.meta.dirname, 'sweeper.ts'), String(runId), String(process.pid), folder];
  // Detached, so that a signal for the whole process group spares it.
  const sweeper = spawn(process.execPath, words, { detached: true, stdio: ['pipe', 'ignore', 'inherit'] });
  const exited = once(sweeper, 'exit');
  try {
    ownProcessesFromNow(runId);
  } catch (error) {
    say(`A failed test may leave processes behind, because util-linux's prlimit cannot mark them: ${String(error)}`);
  }
  return async () => {
    sweeper.stdin.destroy();
    await exited;
    return sweeper.exitCode === 0;
  };
}

interface ScriptOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** Receives what the script passes to `process.send`. */
  readonly onMessage?: (message: unknown) => void;
}

/**
 * Runs a script of this tree, and says whether it has succeeded. After an interruption it never answers and passes on no
 * message, because tests then fail through no fault of their own.
 */
export async function runScript(words: readonly string[], { env, onMessage }: ScriptOptions = {}): Promise<boolean> {
  const never = new Promise<never>(() => {});
  if (isInterrupted) return never;
  const child = spawn(process.execPath, ['--disable-warning=ExperimentalWarning', ...words], {
    cwd: root,
    env,
    stdio: ['ignore', 'inherit', 'inherit', ...(onMessage ? (['ipc'] as const) : [])],
  });
  child.on('message', (message) => isInterrupted || onMessage?.(message));
  await once(child, 'close');
  return isInterrupted ? never : child.exitCode === 0;
}

/** The tests then cannot read or change the user's own settings, keys and clusters. */
export function withEmptyHome(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !PERSONAL_VARIABLES.test(name));
  return { ...Object.fromEntries(kept), HOME: mkdtempSync(join(tmpdir(), 'home-')) };
}

export const BUILD = ['electron/cli/launch.js', '--prepare-only'];
export const VITEST = ['node_modules/vitest/vitest.mjs', 'run'];

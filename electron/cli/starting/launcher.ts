/**
 * The command's side of launch.js. The shell waits for the launcher, not for this process. So a command can exit or be
 * suspended while this process keeps serving the other commands that share its engine.
 */
import { closeSync, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { devNull } from 'node:os';
import { LAUNCHER_VARIABLE, LAUNCHER_PIPE_FD, LAUNCHER_EVENTS } from './launcher-line.js';
import { setOutputSuspended, closeStandardStreams } from '../printing/output.ts';

/** An engine in this process. */
export interface InProcessEngine {
  readonly hasGuests: () => boolean;
  /** Stops the command's operations. Resolves when the guests have left and the engine is closed. */
  readonly leave: () => Promise<void>;
}

let line: Socket | null = null;
let hosted: InProcessEngine | null = null;
/** Set while the command must do nothing: it is suspended, or has ended. */
let held: PromiseWithResolvers<void> | null = null;
const ended = new AbortController();

/** Aborts when the command has ended and this process stays for others. */
export const commandEndedSignal: AbortSignal = ended.signal;

export const hasLauncher = (): boolean => line !== null;

/** Resolves immediately, or after Ctrl-Z once the command is resumed. Never resolves after the command has ended. */
export async function waitUntilResumed(): Promise<void> {
  await held?.promise;
}

/** `onCtrlC`: the launcher got SIGINT. */
export function connectToLauncher(onCtrlC: () => void): void {
  const group = process.env[LAUNCHER_VARIABLE];
  if (group === undefined) return;
  delete process.env[LAUNCHER_VARIABLE];
  line = new Socket({ fd: LAUNCHER_PIPE_FD }).setEncoding('utf8').unref();
  line.on('data', (reported: string) => {
    if (commandEndedSignal.aborted) return;
    for (const one of reported) {
      if (one === LAUNCHER_EVENTS.interrupted) onCtrlC();
      else if (one === LAUNCHER_EVENTS.suspended) hold();
      else resume();
    }
  });
  line.on('error', () => {});
  // If the launcher is killed, the command must end too.
  line.on(
    'close',
    () => detachIfEngineShared(1) || process.kill(group === 'own' ? -process.pid : process.pid, 'SIGKILL'),
  );
}

function hold(): void {
  if (held !== null) return;
  held = Promise.withResolvers();
  setOutputSuspended(true);
  line?.ref();
}

function resume(): void {
  if (held === null || commandEndedSignal.aborted) return;
  held.resolve();
  held = null;
  setOutputSuspended(false);
  line?.unref();
}

const ignore = (): void => {};

/** Until the returned function is called, Ctrl-Z suspends the command but not this process. */
export function registerSharedEngine(engine: InProcessEngine): () => void {
  if (line === null) return ignore;
  hosted = engine;
  process.on('SIGTSTP', ignore);
  return () => {
    hosted = null;
    process.off('SIGTSTP', ignore);
  };
}

export const ownsSharedEngine = (): boolean => hosted !== null;

/**
 * If other commands use the engine, lets the launcher exit with this code and returns true. This process then releases
 * its terminal and pipes, and exits after the last of those commands.
 */
export function detachIfEngineShared(exitCode: number): boolean {
  if (commandEndedSignal.aborted) return true;
  if (hosted?.hasGuests() !== true) return false;
  hold();
  ended.abort();
  // Detach from the caller: the process group may belong to a script, and the SSH agent may end with the login session.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']) process.on(signal, ignore);
  delete process.env['SSH_AUTH_SOCK'];
  process.chdir('/');
  closeStandardStreams();
  // Each descriptor is opened again at once, so that no file gets its number.
  for (const fd of [0, 1, 2]) {
    closeSync(fd);
    openSync(devNull, 'r+');
  }
  if (line?.writable) line.write(String(exitCode));
  void hosted.leave().finally(() => process.exit());
  return true;
}

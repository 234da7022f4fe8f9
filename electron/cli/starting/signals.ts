/**
 * Ctrl-C (SIGINT), a cancelled job (SIGTERM) and a closed terminal (SIGHUP) all interrupt a command. After the first of
 * them it may stop gracefully, and only another Ctrl-C ends it at once.
 */
import { constants } from 'node:os';
import { detachIfEngineShared } from './launcher.ts';

type Ending = 'SIGINT' | 'SIGTERM' | 'SIGHUP';

/** Signals within this time count as one key press, because npm forwards a signal that its child also gets from the terminal. */
const SAME_PRESS_MS = 500;

const handlers = new Set<(signal: Ending) => void>();
/** The first signal that was handled. */
let handled: Ending | null = null;
let endsByItself = false;
let isInterrupted = false;
let presses = 0;

function take(signal: Ending): void {
  const waiting = [...handlers];
  handlers.clear();
  if (waiting.length === 0 && (handled === null || (signal === 'SIGINT' && !endsByItself))) return endBy(signal);
  handled ??= signal;
  for (const handle of waiting) handle(signal);
}

/**
 * One Ctrl-C may arrive from several sources, with any delay. Each source keeps its own count, and the highest count is
 * the number of presses.
 */
function ctrlCSource(): () => void {
  let count = 0;
  let isSamePress = false;
  return () => {
    if (isSamePress) return;
    isSamePress = true;
    // A busy process runs its timers before it reads the signals that came meanwhile.
    setTimeout(() => setImmediate(() => (isSamePress = false)), SAME_PRESS_MS).unref();
    count += 1;
    if (count <= presses) return;
    presses = count;
    take('SIGINT');
  };
}

export const handleLauncherCtrlC = ctrlCSource();

const listeners = Object.entries({
  SIGINT: ctrlCSource(),
  SIGTERM: () => take('SIGTERM'),
  SIGHUP: () => take('SIGHUP'),
});

/** From now on, a signal ends the command but spares an engine that others use. */
export function installSignalHandlers(): void {
  for (const [signal, listener] of listeners)
    if (!process.listeners(signal as Ending).includes(listener)) process.on(signal, listener);
}

/** Ends by the signal, so that shells and scripts see that the command was interrupted. */
function endBy(signal: Ending): void {
  if (detachIfEngineShared(128 + constants.signals[signal])) return;
  for (const [name, listener] of listeners) process.off(name, listener);
  process.kill(process.pid, signal);
}

export function exitAsInterrupted(): void {
  endBy(handled ?? 'SIGINT');
}

/** Whether the command was interrupted at a question or during an operation. Then no more questions are asked. */
export function wasInterrupted(): boolean {
  return isInterrupted;
}

export function markCommandInterrupted(): void {
  isInterrupted = true;
}

/** Whether a signal has asked the command to end. */
export function wasSignalled(): boolean {
  return handled !== null;
}

/** Calls `handle` at the next signal, instead of ending the command. Returns a function that stops listening. */
export function onFirstInterrupt(handle: (signal: Ending) => void): () => void {
  installSignalHandlers();
  handlers.add(handle);
  return () => void handlers.delete(handle);
}

/** Resolves with the next signal. Later ones are ignored. */
export function waitForInterrupt(): Promise<Ending> {
  endsByItself = true;
  return new Promise((resolve) => onFirstInterrupt(resolve));
}

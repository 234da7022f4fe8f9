/**
 * Asks the person at the terminal. Questions are printed on stderr, or directly on the terminal if stderr is
 * redirected. Secrets are not echoed.
 */
import { openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { WriteStream } from 'node:tty';
import { tryOrNull } from '../../engine/state/basics/attempt.ts';
import { ownShellJob } from '../../engine/state/computer/programs.ts';
import { commandEndedSignal, ownsSharedEngine, waitUntilResumed } from './launcher.ts';
import { type OutputLines, renderLines } from '../printing/lines.ts';
import { clearProgressLines } from '../printing/output.ts';
import { printHeldNotes } from '../printing/report.ts';
import { exitAsInterrupted, markCommandInterrupted, onFirstInterrupt, wasInterrupted } from './signals.ts';

export interface TerminalQuestion {
  /** The answer is typed after the last line. */
  readonly text: OutputLines;
  /** false: a secret, which is not shown. */
  readonly echo: boolean;
  /** Withdraws the question. */
  readonly signal?: AbortSignal;
}

/** After Ctrl-C at a question, the command has this long to undo what it has started. */
const UNWIND_MS = 3000;
const FOREGROUND_POLL_MS = 100;

/** Only one question is asked at a time. Others wait. */
let lastPrompt: Promise<unknown> = Promise.resolve();
let asking = false;

/** Whether a person can see and answer questions. */
export function isAtTerminal(): boolean {
  // Despite its type, `isTTY` is undefined for other streams.
  return process.stdin.isTTY ? screen() !== null : false;
}

/** The stream for questions. null: there is no terminal. */
function screen(): WriteStream | null {
  if (process.stderr.isTTY) return process.stderr;
  if (terminal === undefined) terminal = wasTyped() ? openTerminal() : null;
  return terminal;
}
let terminal: WriteStream | null | undefined;

function openTerminal(): WriteStream | null {
  try {
    const opened = new WriteStream(openSync('/dev/tty', 'w')).on('error', () => {});
    commandEndedSignal.addEventListener('abort', () => opened.destroy());
    return opened;
  } catch {
    return null;
  }
}

/**
 * Whether a person typed this command in a shell, which then runs it as the foreground process group. False for scripts
 * with redirected stderr, and for background jobs, which the system would stop when they read from the terminal.
 */
function wasTyped(): boolean {
  const now = ownShellJob();
  if (now === null) return false;
  const { parent, group, foreground } = now;
  return group === foreground && (group === process.pid || group === parent);
}

/**
 * Waits until the command is in the foreground. A background job that reads the terminal is stopped, along with its
 * engine, so this suspends only the launcher instead.
 */
async function inForeground(): Promise<void> {
  await waitUntilResumed();
  while (ownsSharedEngine()) {
    const now = ownShellJob();
    if (now === null || now.group === now.foreground || now.foreground < 0) return;
    // A launcher of root's does not take signals from the owner of the state directory.
    tryOrNull(() => process.kill(now.parent, 'SIGTSTP'));
    await pause(FOREGROUND_POLL_MS);
    await waitUntilResumed();
  }
}

/** Prints lines that belong to a question. */
export function printPromptLines(lines: OutputLines): void {
  // Otherwise the question, which clears the progress lines above it, would erase these lines.
  clearProgressLines();
  for (const line of renderLines(lines, screen()?.columns || 80)) screen()?.write(`${line}\n`);
}

/** Whether a question is open. */
export function isPromptOpen(): boolean {
  return asking;
}

/** Asks questions that belong together, without other questions in between. */
export async function withPromptLock<T>(ask: () => Promise<T>): Promise<T> {
  const queue = lastPrompt.then(ask);
  lastPrompt = queue.catch(() => {});
  return await queue;
}

/** null: no answer (Ctrl-D, Ctrl-C, no terminal, or `signal` aborted). Call it within `withPromptLock`. */
export async function askUser({ text, echo, signal }: TerminalQuestion): Promise<string | null> {
  const output = isAtTerminal() ? screen() : null;
  if (output !== null) await inForeground();
  if (output === null || wasInterrupted() || signal?.aborted === true) return null;
  // readline echoes typed text to its output, so a secret gets an output that discards everything.
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  // Created before the question is shown, because it also turns off the terminal's own echo.
  const reader = createInterface({ input: process.stdin, output: echo ? output : nowhere, terminal: true });
  let isOpen = true;
  // Close only once: closing fails if the terminal is gone, and that error calls `stop` again.
  const stop = (): void => {
    if (!isOpen) return;
    isOpen = false;
    reader.close();
  };
  const lines = renderLines(text, output.columns || 80);
  const lastLine = lines.pop() ?? '';
  printPromptLines(lines);
  if (!echo) output.write(lastLine);
  asking = true;
  const onInterrupt = (): void => {
    markCommandInterrupted();
    setTimeout(exitAsInterrupted, UNWIND_MS).unref();
    stop();
  };
  // A signal must not leave the terminal without its echo.
  const stopListening = onFirstInterrupt(onInterrupt);
  commandEndedSignal.addEventListener('abort', stop, { once: true });
  // Reading from a terminal that was closed fails.
  process.stdin.on('error', stop);
  reader.on('error', stop);
  const answer = await new Promise<string | null>((resolve) => {
    reader.once('close', () => resolve(null));
    reader.once('SIGINT', onInterrupt);
    // Without a listener, Ctrl-Z would stop only this process, but not the launcher that the shell waits for.
    reader.on('SIGTSTP', () => {});
    signal?.addEventListener('abort', stop, { once: true });
    reader.question(lastLine, resolve);
  });
  asking = false;
  signal?.removeEventListener('abort', stop);
  commandEndedSignal.removeEventListener('abort', stop);
  stopListening();
  stop();
  process.stdin.off('error', stop);
  await waitUntilResumed();
  if (!echo || answer === null) output.write('\n');
  return answer;
}

/** Asks until the answer is yes or no. No answer counts as no. */
export async function confirm(question: string, above: OutputLines = []): Promise<boolean> {
  printHeldNotes();
  return await withPromptLock(async () => {
    for (let text: OutputLines = [above, `${question} [yes/no] `]; ; text = 'Type yes or no: ') {
      const answer = (await askUser({ text, echo: true }))?.trim().toLowerCase();
      if (answer === undefined || answer === 'no' || answer === 'n') return false;
      if (answer === 'yes' || answer === 'y') return true;
    }
  });
}

/** Asks the person to type `name`. true: the answer matches. */
export async function confirmName(what: string, name: string): Promise<boolean> {
  printHeldNotes();
  const answer = await withPromptLock(() => askUser({ text: [what, `Type ${name} to confirm: `], echo: true }));
  const typed = answer?.trim() ?? '';
  if (typed !== '' && typed !== name) printPromptLines(`That is not "${name}".`);
  return typed === name;
}

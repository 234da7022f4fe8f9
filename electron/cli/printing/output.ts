/**
 * Everything that a command writes to stdout and stderr. The linter keeps other files from those streams, so all text
 * passes through `lines.ts`.
 */
import { once } from 'node:events';
import { Socket } from 'node:net';
import { printableJson } from '../../../cluster-node/shared/basics/printable.ts';
import { errorReason } from '../../engine/state/computer/error-text.ts';
import { type OutputLines, splitLines, renderLines } from './lines.ts';

const HOME = '\x1b[H';
const CLEAR_LINE = '\x1b[K';
const CLEAR_BELOW = '\x1b[J';

export type Stream = 'stdout' | 'stderr';

let isHeld = false;
let isReleased = false;
let isVerbose = false;

export const isTerminal = (stream: Stream): boolean => process[stream].isTTY;
/** An editor's shell buffer, or a CI job's terminal, cannot move its cursor. */
export const canRedraw = (stream: Stream): boolean => isTerminal(stream) && process.env['TERM'] !== 'dumb';
export const setVerbose = (verbose: boolean): void => void (isVerbose = verbose);
/** Whether the stream gets the short form of results and progress. See `report.ts`. */
export const isShortForm = (stream: Stream = 'stdout'): boolean => isTerminal(stream) && !isVerbose;

/** Some terminals report a width of 0. */
export const columnsOf = (stream: Stream): number =>
  isTerminal(stream) ? process[stream].columns || 80 : Number.POSITIVE_INFINITY;

const joined = (lines: readonly string[], end = '\n'): string => lines.map((line) => line + end).join('');

/** Lines are wrapped only if `width` is given. */
export function print(lines: OutputLines, stream: Stream = 'stdout', width?: number): void {
  clearProgressLines();
  if (!isReleased) process[stream].write(joined(renderLines(lines, width)));
}

export function printJson(value: unknown): void {
  print(printableJson(JSON.stringify(value)));
}

/** Data for a file or a program, which gets its exact bytes. A terminal gets it as text. */
export async function printRawData(data: string | Buffer): Promise<void> {
  if (isReleased) return;
  if (isTerminal('stdout')) print(splitLines(data.toString()));
  else if (!process.stdout.write(data)) await once(process.stdout, 'drain');
}

/** Replaces all that the terminal shows. */
export function redrawScreen(lines: OutputLines): void {
  if (!isHeld)
    process.stdout.write(HOME + joined(renderLines(lines, columnsOf('stdout') - 1), `${CLEAR_LINE}\n`) + CLEAR_BELOW);
}

/** Lines of progress at the bottom of the terminal. */
let liveLines = 0;

export function clearProgressLines(): void {
  // F also moves to the first column. The terminal's echo, such as "^C", has moved the cursor to the right.
  if (liveLines > 0) process.stderr.write(`\x1b[${liveLines}F${CLEAR_BELOW}`);
  liveLines = 0;
}

/** Replaces the lines of progress. Each one is cut to the width of the terminal, so that it never wraps. */
export function showProgressLines(lines: readonly string[]): void {
  if (isHeld || !canRedraw('stderr')) return;
  const columns = columnsOf('stderr');
  const seen = renderLines(lines.slice(0, (process.stderr.rows || 24) - 2));
  clearProgressLines();
  process.stderr.write(joined(seen.map((line) => line.slice(0, columns - 1))));
  liveLines = seen.length;
}

/** While the command is suspended, the terminal is the shell's. Output waits, and progress is not drawn. */
export function setOutputSuspended(holds: boolean): void {
  isHeld = holds;
  liveLines = 0;
  for (const stream of [process.stdout, process.stderr]) {
    if (holds) stream.cork();
    else stream.uncork();
  }
}

/** Resolves when the readers of pipes have taken everything, or have gone. */
export async function flushOutput(): Promise<void> {
  const waiting = [process.stdout, process.stderr].filter(({ writableLength }) => writableLength > 0);
  await Promise.all(waiting.map((stream) => new Promise((resolve) => stream.write('', resolve))));
}

/** Gives up the standard streams. Node has no public API for that, and keeps copies of a terminal's descriptors. */
export function closeStandardStreams(): void {
  isReleased = true;
  if (process.stdin instanceof Socket) process.stdin.destroy();
  for (const stream of [process.stdout, process.stderr])
    (Reflect.get(stream, '_handle') as { close(): void } | null | undefined)?.close();
}

const gone = new AbortController();

/** Aborts when stdout can no longer be written. The reason is the error. */
export const stdoutClosedSignal: AbortSignal = gone.signal;

/** When stdout or stderr is closed, a command that changes something continues to its end; one that only prints stops. */
export function tolerateClosedOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (stdoutClosedSignal.aborted) return;
    gone.abort(error);
    // EPIPE is no failure: the reader, such as `head`, has read enough.
    if (error.code === 'EPIPE') return;
    process.exitCode = 1;
    print(`synod: cannot write to stdout: ${errorReason(error)}`, 'stderr');
  });
  // An error of stderr cannot be reported anywhere.
  process.stderr.on('error', () => {});
}

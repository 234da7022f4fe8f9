/**
 * Finds exit reasons in a node's log and at its service manager. The flight record lacks them if the disk accepted no
 * writes, or if a start failed before the recorder ran.
 */
import type { NodeExitDetails } from '../../shared/contract/common/error-kinds.ts';
import type { ExitReason } from '../../shared/contract/common/exit-codes.ts';
import type { ProcessLogEntry } from '../../shared/contract/calls/log-page.ts';
import type { NodeRunEnd } from '../../shared/contract/calls/recording.ts';
import { describeExitReason } from '../../monitoring/recorder/last-run.ts';
import { exitInJournalLine, startStageInJournalLine } from './unit-status.ts';
import { exitInLogLine } from '../supervisor/fatal-line.ts';

/** A start that fails this soon after a stop is a restart that went wrong. */
const RESTART_MS = 5000;
/** These reasons say only that something failed, so a later exit may be more specific. */
const VAGUE: ReadonlySet<ExitReason> = new Set(['crashed', 'unknown', 'startLimit']);

export interface ExitLogEntry extends NodeExitDetails {
  readonly atUnixMs: number;
}

/** The exits with an error, oldest first. A start that timed out is dated at its beginning, because it hung since then. */
export function errorExitsInLog(entries: readonly ProcessLogEntry[]): ExitLogEntry[] {
  let startingSinceUnixMs: number | null = null;
  let output: string[] = [];
  let before: NodeExitDetails | null = null;
  return entries.flatMap(({ line, atUnixMs: loggedAtUnixMs }) => {
    const stage = startStageInJournalLine(line);
    if (stage !== null) startingSinceUnixMs = stage === 'starting' ? loggedAtUnixMs : null;
    if (stage !== null) before = null;
    const isOwn = line.startsWith('{');
    const found = isOwn ? exitInLogLine(line) : exitInJournalLine(line, output);
    if (isOwn || stage !== null || found !== null) output = [];
    else output.push(line);
    if (found === null) return [];
    // systemd logs an exit again, with less detail. Its watchdog ends a node with a signal that looks like a crash.
    const isRepeat = !isOwn && (before?.exitReason === found.exitReason || before?.exitReason === 'watchdog');
    const exit = (isRepeat && before) || found;
    before = exit;
    const atUnixMs = (exit.exitReason === 'timeout' ? startingSinceUnixMs : null) ?? loggedAtUnixMs;
    return atUnixMs === null ? [] : { ...exit, atUnixMs };
  });
}

export function lastExitInLog(entries: readonly ProcessLogEntry[]): ExitLogEntry | undefined {
  return errorExitsInLog(entries).findLast(({ exitReason }) => exitReason !== 'signal');
}

interface Times {
  /** When the end was inferred from the record. */
  readonly atUnixMs: number;
  /** When the host last started. */
  readonly bootUnixMs: number;
}

/** Adds why the run ended, and why the latest starts failed if that was a different system error. */
export function withExitReasons(inferred: NodeRunEnd, exits: readonly ExitLogEntry[], times: Times): NodeRunEnd {
  const end = withFirstExit(inferred, exits, times);
  const typed = exits.filter(
    ({ systemError, atUnixMs }) => systemError && atUnixMs <= times.atUnixMs && atUnixMs >= times.atUnixMs - end.agoMs,
  );
  const latest = typed.find(({ exitReason }) => exitReason === typed.at(-1)?.exitReason);
  if (latest === undefined || VAGUE.has(latest.exitReason) || latest.exitReason === (end.failedStart ?? end).exitReason)
    return end;
  const { atUnixMs, ...why } = latest;
  return { ...end, failedStart: { ...why, agoMs: times.atUnixMs - atUnixMs } };
}

function withFirstExit(end: NodeRunEnd, exits: readonly ExitLogEntry[], { atUnixMs, bootUnixMs }: Times): NodeRunEnd {
  const { way, agoMs } = end;
  const fromUnixMs = atUnixMs - agoMs;
  const within = exits.filter((exit) => exit.exitReason !== 'stopped' && exit.exitReason !== 'signal');
  const first = within.find((exit) => exit.atUnixMs >= fromUnixMs && exit.atUnixMs <= atUnixMs);
  // The log has the runtime's last words, which the record of a crash lacks.
  const isKnown = way === 'failed' && !VAGUE.has(end.exitReason ?? 'unknown') && end.exitReason !== 'fatalSignal';
  if (first === undefined || isKnown) return end;
  const { exitReason, systemError, lastError } =
    within.find(
      (exit) => exit.atUnixMs >= first.atUnixMs && exit.atUnixMs <= atUnixMs && !VAGUE.has(exit.exitReason),
    ) ?? first;
  if (exitReason === 'outOfMemory')
    return way === 'killed' ? { way: exitReason, text: 'was killed by the kernel for lack of memory', agoMs } : end;
  const wasKilledFirst = exits.some(
    (exit) => exit.exitReason === 'signal' && exit.atUnixMs >= fromUnixMs && exit.atUnixMs < first.atUnixMs,
  );
  // The runtime aborts when its heap is full.
  if (way === 'outOfMemory' && exitReason === 'fatalSignal' && !wasKilledFirst) return { ...end, lastError };
  const hadEndedBefore =
    (way === 'killed' && wasKilledFirst) ||
    (end.exitReason === 'fatalSignal' && exitReason !== 'fatalSignal' && exitReason !== 'watchdog') ||
    way === 'outOfMemory' ||
    (way === 'stopped' && first.atUnixMs - fromUnixMs > RESTART_MS) ||
    (way === 'hostRestarted' && first.atUnixMs > bootUnixMs);
  return hadEndedBefore
    ? { ...end, failedStart: { exitReason, systemError, lastError, agoMs: atUnixMs - first.atUnixMs } }
    : { way: 'failed', text: describeExitReason(exitReason), exitReason, systemError, lastError, agoMs };
}

/**
 * Finds exit reasons in a node's log and at its service manager. The flight record lacks them if the disk accepted no
 * writes, or if a start failed before the recorder ran.
 */
import { type ExitReason, exitReasonOf } from '../../shared/contract/common/exit-codes.ts';
import type { ProcessLogEntry } from '../../shared/contract/calls/log-page.ts';
import type { NodeRunEnd } from '../../shared/contract/calls/recording.ts';
import { describeExitReason } from '../../monitoring/recorder/last-run.ts';
import { exitReasonInJournalLine, startStageInJournalLine } from './unit-status.ts';
import type { SystemError } from '../../shared/contract/common/system-error.ts';
import { parseFatalLogLine } from '../supervisor/fatal-line.ts';

/** A start that fails this soon after a stop is a restart that went wrong. */
const RESTART_MS = 5000;
/** These reasons say only that something failed, so a later exit may be more specific. */
const VAGUE: ReadonlySet<ExitReason> = new Set(['crashed', 'unknown', 'startLimit']);

export interface ExitLogEntry {
  readonly exitReason: ExitReason;
  readonly systemError?: SystemError | undefined;
  readonly atUnixMs: number;
}

/** The exits with an error, oldest first. A start that timed out is dated at its beginning, because it hung since then. */
export function errorExitsInLog(entries: readonly ProcessLogEntry[]): ExitLogEntry[] {
  let startingSinceUnixMs: number | null = null;
  return entries.flatMap(({ line, atUnixMs: loggedAtUnixMs }) => {
    const stage = startStageInJournalLine(line);
    if (stage !== null) startingSinceUnixMs = stage === 'starting' ? loggedAtUnixMs : null;
    const own = parseFatalLogLine(line);
    const exitReason = line.startsWith('{')
      ? own && exitReasonOf({ code: own.exitCode, signal: null })
      : exitReasonInJournalLine(line);
    const atUnixMs = (exitReason === 'timeout' ? startingSinceUnixMs : null) ?? loggedAtUnixMs;
    return exitReason === null || atUnixMs === null ? [] : { exitReason, systemError: own?.systemError, atUnixMs };
  });
}

/** The newest exit. systemd logs it after the node's own line, which contains the system error. */
export function lastExitInLog(entries: readonly ProcessLogEntry[]): ExitLogEntry | undefined {
  const [last, before] = errorExitsInLog(entries)
    .filter(({ exitReason }) => exitReason !== 'signal')
    .reverse();
  return last && !last.systemError && before?.exitReason === last.exitReason
    ? { ...last, systemError: before.systemError }
    : last;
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
  if (first === undefined || (way === 'failed' && !VAGUE.has(end.exitReason ?? 'unknown'))) return end;
  const { exitReason, systemError } =
    within.find(
      (exit) => exit.atUnixMs >= first.atUnixMs && exit.atUnixMs <= atUnixMs && !VAGUE.has(exit.exitReason),
    ) ?? first;
  if (exitReason === 'outOfMemory')
    return way === 'killed' ? { way: exitReason, text: 'was killed by the kernel for lack of memory', agoMs } : end;
  const wasKilledFirst = exits.some(
    (exit) => exit.exitReason === 'signal' && exit.atUnixMs >= fromUnixMs && exit.atUnixMs < first.atUnixMs,
  );
  const hadEndedBefore =
    (way === 'killed' && wasKilledFirst) ||
    way === 'outOfMemory' ||
    (way === 'stopped' && first.atUnixMs - fromUnixMs > RESTART_MS) ||
    (way === 'hostRestarted' && first.atUnixMs > bootUnixMs);
  return hadEndedBefore
    ? { ...end, failedStart: { exitReason, systemError, agoMs: atUnixMs - first.atUnixMs } }
    : { way: 'failed', text: describeExitReason(exitReason), exitReason, systemError, agoMs };
}

/**
 * How a node's newest run ended. A killed process cannot record that, so it is inferred from its last lines and the
 * kernel's counters.
 */
import { FULL_HEAP_RATIO } from '../../shared/contract/common/conditions.ts';
import {
  type ExitReason,
  exitReasonOf,
  isFatalSignal,
  nodeExitCodes,
} from '../../shared/contract/common/exit-codes.ts';
import type { NodeRunEnd } from '../../shared/contract/calls/recording.ts';
import { type ExitFileEntry, signalOf } from './exit-log.ts';
import { type RecorderTimestamp, recorderTimestampNow } from './format.ts';
import { readOomKillCount } from './host-figures.ts';
import { parseEventLine, FlightRecordFiles, parseSampleLine } from './record-files.ts';

/**
 * The kernel counts OOM kills for the whole host. After this long, a new kill says little about this node.
 * A host that is short of memory may need minutes for the next start.
 */
const OOM_WITHIN_MS = 300_000;
const LAST_LINES = 20;
/** The exit file has whole seconds. */
const EXIT_TIME_STEP_MS = 1000;
/** A running node records a line each second. */
const MAX_CRASH_DELAY_MS = 5000;

/** The answer holds only if the process of that run is gone. null: there is no record. Throws the system's error. */
export async function readLastNodeRunEnd(
  dataDir: string,
  { now, oomKills }: { now: RecorderTimestamp; oomKills: number | null } = {
    now: recorderTimestampNow(),
    oomKills: readOomKillCount(),
  },
): Promise<NodeRunEnd | null> {
  const files = new FlightRecordFiles(dataDir, { now });
  const seconds = await files.newest('seconds', LAST_LINES);
  const eventLines = await files.newest('events', LAST_LINES);
  const [last] = [...seconds.slice(-1), ...eventLines.slice(-1)].sort((a, b) => b.atUnixMs - a.atUnixMs);
  if (last === undefined) return null;
  const agoMs = Math.max(0, now.unixMs - last.atUnixMs);
  const run = eventLines
    .flatMap((line) => parseEventLine(line) ?? [])
    .findLast(({ kind }) => kind === 'runBegan' || kind === 'runEnded');
  const sample = seconds.flatMap((line) => parseSampleLine(line) ?? []).at(-1);
  const isOtherBoot = last.stamp.bootId !== now.bootId;
  if (run?.exitCode !== undefined && run.exitCode !== nodeExitCodes.stopped)
    return {
      way: 'failed',
      text: run.text,
      exitReason: exitReasonOf({ code: run.exitCode, signal: null }),
      systemError: run.systemError,
      lastError: run.lastError,
      agoMs,
    };
  if (run?.kind === 'runEnded')
    return isOtherBoot
      ? { way: 'hostRestarted', text: 'was stopped before a restart of its host', revision: run.revision, agoMs }
      : { way: 'stopped', text: run.text, revision: run.revision, agoMs };
  if (isOtherBoot)
    return { way: 'hostRestarted', text: 'went down in an unclean restart of its host', isUnclean: true, agoMs };
  const ownSample = sample !== undefined && sample.atUnixMs > (run?.atUnixMs ?? 0) ? sample : undefined;
  const killsThen = (ownSample ?? run)?.oomKills ?? Number.POSITIVE_INFINITY;
  if ((oomKills ?? 0) > killsThen && agoMs < OOM_WITHIN_MS)
    return { way: 'outOfMemory', text: 'died when the kernel killed a process for lack of memory', agoMs };
  if ((ownSample?.heapUsedRatio ?? 0) >= FULL_HEAP_RATIO)
    return { way: 'outOfMemory', text: 'died with its heap full', agoMs };
  return { way: 'killed', text: 'was killed', agoMs };
}

/** Adds which signal ended a run that recorded no exit, and when. `exits`: those since the node last served. */
export function withExitSignal(end: NodeRunEnd, exits: readonly ExitFileEntry[], nowUnixMs: number): NodeRunEnd {
  const lastLineUnixMs = nowUnixMs - end.agoMs;
  // The run may be a start that followed an orderly stop.
  const exit = exits.find(({ atUnixMs, status }) => status !== '0' && atUnixMs >= lastLineUnixMs - EXIT_TIME_STEP_MS);
  if (end.way !== 'killed' || exit === undefined) return end;
  const [signal, existedMsAgo] = [signalOf(exit), Math.max(0, nowUnixMs - exit.atUnixMs)];
  if (signal === null) return exit.status === 'requested' ? { ...end, existedMsAgo } : end;
  // systemd's watchdog sends SIGABRT to a frozen process.
  const isOfWatchdog = signal === 'SIGABRT' && exit.atUnixMs - lastLineUnixMs > MAX_CRASH_DELAY_MS;
  return isFatalSignal(signal) && !isOfWatchdog
    ? { way: 'failed', text: describeSignal(signal), exitReason: 'fatalSignal', lastError: signal, agoMs: end.agoMs }
    : { ...end, lastError: signal, existedMsAgo };
}

/** Returns a phrase to follow the node's name. */
export const describeSignal = (signal: string) =>
  `${isFatalSignal(signal) ? 'crashed with' : 'was killed by'} ${signal}`;

/** Returns a phrase to follow the node's name. */
export function describeExitCode(exitCode: number): string {
  if (exitCode === nodeExitCodes.stopped) return 'was stopped';
  const name = exitReasonOf({ code: exitCode, signal: null });
  return `stopped itself with exit code ${exitCode} (${spaced(name)})`;
}

/** Returns a phrase to follow the node's name. */
export function describeExitReason(exitReason: ExitReason): string {
  return exitReason === 'fatalSignal' ? 'crashed' : `exited with an error (${spaced(exitReason)})`;
}

const spaced = (name: string) => name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** Distinguishes a busy process from a stalled process by its state and its CPU time (proc(5), `stat`). */
import { setTimeout as pause } from 'node:timers/promises';
import { ProgressTimeout } from '../../shared/basics/progress-timeout.ts';
import { readProcessStat } from '../supervisor/process-identity.ts';

/** A tick is 10 ms on every Linux (sysconf(3), _SC_CLK_TCK); an idle process uses none. */
const BUSY_TICKS = 2;
const POLL_MS = 10;

/** Whether the process used processor time during the next `forMs` milliseconds; false where that cannot be seen. */
export async function isUsingCpu(pid: number, forMs: number): Promise<boolean> {
  const before = cpuTicksOf(pid);
  await pause(forMs);
  return cpuTicksOf(pid) - before >= BUSY_TICKS;
}

interface Working {
  readonly pids: readonly (number | undefined)[];
  /** Disk waits count as busy too. A hanging disk looks the same, so use this only for waits with an upper limit. */
  readonly orDisk?: boolean;
}

let hasStretched = false;

/** Returns a timeout that is extended while one of these processes is running or waiting for a CPU. */
export function timeoutExtendedWhileBusy(
  { pids, orDisk }: Working,
  limitMs: number,
  onEnd: () => void,
): ProgressTimeout {
  const states = orDisk ? ['R', 'D'] : ['R'];
  const isSlow = () => {
    const isOneSlow = pids.some((pid) => pid !== undefined && states.includes(readProcessStat(pid)?.state ?? ''));
    hasStretched ||= isOneSlow;
    return isOneSlow;
  };
  return new ProgressTimeout(limitMs, onEnd, { isSlow });
}

/** Whether a wait was stretched since the last call. */
export function takeTimeoutExtendedFlag(): boolean {
  const was = hasStretched;
  hasStretched = false;
  return was;
}

/** Polls until `isDone`. False if the timeout, which is extended while these processes are busy, expires first. */
export async function pollUntil(
  isDone: () => boolean,
  limitMs: number,
  working: Working = { pids: [] },
): Promise<boolean> {
  const late = new AbortController();
  const patience = timeoutExtendedWhileBusy(working, limitMs, () => late.abort());
  try {
    for (; !isDone(); await pause(POLL_MS)) if (late.signal.aborted) return false;
    return true;
  } finally {
    patience.stop();
  }
}

/** Rounded down to 0.1 s, so that a process that only runs timers rarely changes the value. null: unknown. */
export function cpuSecondsOf(pid: number): number | null {
  const seconds = Math.floor(cpuTicksOf(pid) / 10) / 10;
  return Number.isNaN(seconds) ? null : seconds;
}

/** NaN: unknown. */
function cpuTicksOf(pid: number): number {
  return readProcessStat(pid)?.cpuTicks ?? Number.NaN;
}

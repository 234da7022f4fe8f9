/**
 * Tells which processes a test run has started. Nodes and servers leave their parent, their session, their environment and
 * even their user behind, but they inherit resource limits, and anybody can read those. So the mark is a huge value of
 * RLIMIT_RSS, which Linux does not enforce (getrlimit(2)).
 */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';

export interface Mark {
  readonly runId: number;
  /** The run's own process, or the worker of a test file. What it has started may not outlive it. */
  readonly ownerPid: number;
}

/** Linux gives no higher process id. */
const PID_END = 2 ** 22;
const RUN_IDS = { from: 2 ** 30, end: 2 ** 31 };

export const newRunId = (): number => randomInt(RUN_IDS.from, RUN_IDS.end);

/** Marks this process, and so all that it starts from now on. Outside a run it does nothing. */
export function ownProcessesFromNow(runId = markOf(process.pid)?.runId): void {
  if (runId !== undefined) execFileSync('prlimit', [`--pid=${process.pid}`, `--rss=${runId * PID_END + process.pid}:`]);
}

export function markOf(pid: number): Mark | null {
  try {
    const limit = Number(/^Max resident set +(\d+)/m.exec(readFileSync(`/proc/${pid}/limits`, 'latin1'))?.[1]);
    const runId = Math.floor(limit / PID_END);
    return runId >= RUN_IDS.from && runId < RUN_IDS.end ? { runId, ownerPid: limit % PID_END } : null;
  } catch {
    // The process has ended.
    return null;
  }
}

export function processesOf(runId: number): (Mark & { readonly pid: number })[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    const mark = markOf(pid);
    return mark?.runId === runId ? { ...mark, pid } : [];
  });
}

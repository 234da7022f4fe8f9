/** Tells a busy process from a stalled one by the CPU time that it uses (proc(5), `stat`). */
import { setTimeout as pause } from 'node:timers/promises';
import { readProc } from '../metrics/read-proc.ts';

/** A tick is 10 ms on every Linux (sysconf(3), _SC_CLK_TCK); an idle process uses none. */
const BUSY_TICKS = 2;

/** Whether the process used processor time during the next `forMs` milliseconds; false where that cannot be seen. */
export async function isStillWorking(pid: number, forMs: number): Promise<boolean> {
  const before = cpuTicksOf(pid);
  await pause(forMs);
  return cpuTicksOf(pid) - before >= BUSY_TICKS;
}

/** Rounded down to a tenth, so that timers alone rarely change it. null: unknown. */
export function cpuSecondsOf(pid: number): number | null {
  const seconds = Math.floor(cpuTicksOf(pid) / 10) / 10;
  return Number.isNaN(seconds) ? null : seconds;
}

/** NaN: unknown. */
function cpuTicksOf(pid: number): number {
  const stat = readProc(`${pid}/stat`);
  // The second field, the name in parentheses, may contain spaces; utime and stime are the 14th and 15th.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(fields[11]) + Number(fields[12]);
}

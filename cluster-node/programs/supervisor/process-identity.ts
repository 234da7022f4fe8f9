/**
 * A pid alone does not identify a process, because the kernel reuses it. A process is identified here by its pid, start
 * time and boot id, and no signal is ever sent to an identity that no longer matches.
 */
import { execFileSync } from 'node:child_process';
import * as z from 'zod';
import { readProcFile } from '../../monitoring/metrics/read-proc.ts';

export const processIdentitySchema = z.object({
  pid: z.number().int().min(2),
  /** Clock ticks since boot on Linux (proc_pid_stat(5), field 22); elsewhere the start time as `ps` writes it. */
  startTime: z.string().min(1),
  /** /proc/sys/kernel/random/boot_id; empty where there is none. */
  bootId: z.string(),
});
export type ProcessIdentity = z.infer<typeof processIdentitySchema>;

/** PF_EXITING in the kernel's include/linux/sched.h. */
const EXITING_FLAG = 0x4;

type ProcessStat = { state: string; flags: number; cpuTicks: number; startTime: string };

/** Parses /proc/<pid>/stat; null when the text is not such a line. `cpuTicks` is utime plus stime. */
export function parseProcessStat(text: string): ProcessStat | null {
  // The second field, the command in brackets, may itself hold spaces and brackets: fields are counted after its end.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const state = fields[0];
  const cpuTicks = Number(fields[11]) + Number(fields[12]);
  const startTime = fields[19];
  return state && startTime && /^\d+$/.test(startTime)
    ? { state, flags: Number(fields[6]), cpuTicks, startTime }
    : null;
}

export function readProcessStat(pid: number): ProcessStat | null {
  return parseProcessStat(readProcFile(`${pid}/stat`));
}

export function currentBootId(): string {
  return readProcFile('sys/kernel/random/boot_id').trim();
}

/** When the live process with this pid started; null when there is none. A zombie does not count as live. */
function startTimeOf(pid: number): string | null {
  if (process.platform === 'linux') {
    const stat = readProcessStat(pid);
    return stat === null || stat.state === 'Z' || stat.state === 'X' ? null : stat.startTime;
  }
  try {
    const [state = '', ...started] = execFileSync('ps', ['-o', 'stat=,lstart=', '-p', String(pid)], {
      encoding: 'utf8',
      timeout: 2000,
      stdio: ['ignore', 'pipe', 'ignore'],
    })
      .trim()
      .split(/\s+/);
    return state.startsWith('Z') || started.length === 0 ? null : started.join(' ');
  } catch {
    return null;
  }
}

/** The identity of the live process with this pid; null when there is none. */
export function identifyProcess(pid: number): ProcessIdentity | null {
  const startTime = startTimeOf(pid);
  return startTime === null ? null : { pid, startTime, bootId: currentBootId() };
}

export function isSameProcessAlive(identity: ProcessIdentity): boolean {
  return identity.bootId === currentBootId() && startTimeOf(identity.pid) === identity.startTime;
}

/** Whether the process is alive and stopped by a signal (SIGSTOP). */
export function isProcessSuspended(identity: ProcessIdentity): boolean {
  return readProcessStat(identity.pid)?.state === 'T' && isSameProcessAlive(identity);
}

/**
 * Whether the process is gone or will run none of its code again. While the kernel frees the memory of a killed process,
 * it is still alive, but has no command line by which to find it.
 */
export function hasProcessExited(identity: ProcessIdentity): boolean {
  const flags = readProcessStat(identity.pid)?.flags ?? 0;
  return (flags & EXITING_FLAG) !== 0 || !isSameProcessAlive(identity);
}

/** Sends the signal if, and only if, the named process still lives; false when it does not. */
export function signalProcess(identity: ProcessIdentity, signal: NodeJS.Signals): boolean {
  if (!isSameProcessAlive(identity)) return false;
  try {
    process.kill(identity.pid, signal);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}

/** What the kernel says of a process (proc(5)). */
import { globSync, readFileSync } from 'node:fs';

/** USER_HZ, which is 100 on every Linux that Node runs on. */
const TICK_MS = 10;

/** User and system time of all its threads since its start. */
export function cpuMsOf(pid: number): number {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The second field is the name in brackets, which may hold anything; utime and stime are the 14th and 15th.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}

/** CPU time of each running thread. Unlike `cpuMsOf`, it is precise enough for an idle process. */
export function threadCpuMsOf(pid: number): Map<string, number> {
  const paths = globSync(`/proc/${pid}/task/*/schedstat`);
  return new Map(paths.map((path) => [path, Number.parseInt(readFileSync(path, 'utf8')) / 1e6]));
}

/** `VmHWM` is the highest figure so far; `RssAnon` leaves out mapped files. */
export function residentBytesOf(pid: number, field: 'VmRSS' | 'VmHWM' | 'RssAnon' = 'VmRSS'): number {
  const text = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(text)?.[1]) * 1024;
}

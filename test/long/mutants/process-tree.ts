/** Measures and kills a process with its descendants, through Linux's /proc. */
import { readdirSync, readFileSync } from 'node:fs';

export interface Usage {
  /** Includes children that have exited. */
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  /** Some thread runs, waits for a core or waits for the disk. */
  readonly isBusy: boolean;
}

const TICKS_PER_SECOND = 100;
const sum = (numbers: readonly number[]) => numbers.reduce((total, each) => total + each, 0);
const read = (path: string) => readFileSync(path, 'utf8');
/** The fields after the command's name, starting with the state. */
const statFields = (folder: string) =>
  read(`${folder}/stat`)
    .replace(/^.*\) /, '')
    .split(' ');

/** Null if a process or thread ends while it is read. */
export function processUsage(pid: number): Usage | null {
  try {
    const folders = processTree(pid).map((each) => `/proc/${each}`);
    const threads = folders.flatMap((folder) => readdirSync(`${folder}/task`).map((id) => `${folder}/task/${id}`));
    const residentKiB = folders.map((folder) => Number(/VmRSS:\s*(\d+)/.exec(read(`${folder}/status`))?.[1] ?? 0));
    return {
      cpuSeconds: sum(folders.flatMap((folder) => statFields(folder).slice(11, 15).map(Number))) / TICKS_PER_SECOND,
      residentBytes: sum(residentKiB) * 1024,
      isBusy: threads.some((thread) => ['R', 'D'].includes(statFields(thread)[0] ?? '')),
    };
  } catch {
    return null;
  }
}

/** A process group would need its own session, which Linux schedules without regard to the caller's `nice` value. */
export function killProcessTree(pid: number): void {
  for (const each of processTree(pid)) {
    try {
      process.kill(each, 'SIGKILL');
    } catch {
      // It has already exited.
    }
  }
}

/** Children first. Empty if the process has exited. */
function processTree(pid: number): number[] {
  try {
    const children = read(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? [];
    return [...children.map(Number).flatMap(processTree), pid];
  } catch {
    return [];
  }
}

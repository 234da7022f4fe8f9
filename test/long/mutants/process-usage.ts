/** What a process and its descendants use, according to Linux's /proc. */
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
    const folders = processTree(`/proc/${pid}`);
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

function processTree(folder: string): string[] {
  const children = read(`${folder}/task/${folder.split('/').at(-1)}/children`).match(/\d+/g) ?? [];
  return [folder, ...children.flatMap((pid) => processTree(`/proc/${pid}`))];
}

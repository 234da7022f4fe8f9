/**
 * The CPU time of a process and of all that it has started. Linux adds a child's time to the parent that waits for it, but
 * daemons outlive their parents. So the tree is read again and again, and remembers who belongs to it. It misses a daemon
 * whose parent it never saw, and what a daemon used after it was last seen.
 */
import { readdirSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;

export interface ProcessTimes {
  readonly pid: number;
  readonly parent: number;
  /** Its own, and those of the children that it has waited for. */
  readonly ticks: number;
}

type Read = (wanted: (pids: number[]) => number[]) => readonly ProcessTimes[];

export class ProcessTree {
  readonly #read: Read;
  /** The processes of the last reading. One that was no member then never becomes one, so it is not read again. */
  #listed: ReadonlySet<number> = new Set();
  #members: ReadonlyMap<number, ProcessTimes>;
  /** The time of members that have ended, and for which no member has waited. */
  #endedTicks = 0;
  #ticks = 0;

  constructor(pid: number, read: Read = readProcesses) {
    this.#read = read;
    this.#members = new Map([[pid, { pid, parent: 0, ticks: 0 }]]);
  }

  /** Call this about once a second. */
  cpuSeconds(): number {
    const all = this.#read((pids) => {
      const wanted = pids.filter((pid) => this.#members.has(pid) || !this.#listed.has(pid));
      this.#listed = new Set(pids);
      return wanted;
    });
    const children = Map.groupBy(all, ({ parent }) => parent);
    const living = new Map(all.filter(({ pid }) => this.#members.has(pid)).map((one) => [one.pid, one]));
    for (const pid of living.keys()) for (const child of children.get(pid) ?? []) living.set(child.pid, child);
    const isCounted = (member: ProcessTimes | undefined): boolean =>
      member !== undefined && (living.has(member.pid) || isCounted(this.#members.get(member.parent)));
    for (const member of this.#members.values()) if (!isCounted(member)) this.#endedTicks += member.ticks;
    this.#members = living;
    const ticks = [...living.values()].reduce((sum, member) => sum + member.ticks, this.#endedTicks);
    // The sum falls when a parent ends with its children and has not waited for them, as a browser does.
    this.#endedTicks += Math.max(0, this.#ticks - ticks);
    this.#ticks = Math.max(this.#ticks, ticks);
    return this.#ticks / TICKS_PER_SECOND;
  }
}

function readProcesses(wanted: Parameters<Read>[0]): ProcessTimes[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return wanted(pids.map(Number)).flatMap((pid) => {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
      // The fields after the program's name: see proc_pid_stat(5).
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ', 15);
      const ticks = fields.slice(11).reduce((sum, field) => sum + Number(field), 0);
      return { pid, parent: Number(fields[1]), ticks };
    } catch {
      // It has ended since the folder was listed.
      return [];
    }
  });
}

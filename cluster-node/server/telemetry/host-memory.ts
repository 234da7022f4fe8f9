/**
 * Reads how much memory this process can have, from the machine and from every control group that it is in. Node's own
 * figures miss the limits of parent groups, and count a group's page cache as used.
 */
import { totalmem } from 'node:os';
import { parseMeminfo } from '../../monitoring/metrics/proc.ts';
import { ZFS_ARC_STATS_PATH, readFileOrEmpty } from '../../monitoring/metrics/read-proc.ts';

export interface HostMemory {
  /** The machine's memory, or the lowest limit of a control group. */
  readonly machineBytes: number;
  /** The part of `machineBytes` that other processes use. 0 when that is unknown. */
  readonly takenBytes: number;
  /** How full the fullest control group is, without its page cache. 0: no group has a limit. */
  readonly cgroupRatio?: number;
}

interface Pool {
  readonly limitBytes: number;
  /** Includes this process, but not the page cache. */
  readonly usedBytes: number;
}

/** Returns the text of a file, or nothing when it cannot be read. */
type Read = (path: string) => string;

/** Control groups of version 2 and 1: the line in /proc/self/cgroup, the mount, and the names of their figures. */
const hierarchies = [
  { line: /^0::(.*)$/m, mount: '/sys/fs/cgroup', limits: ['memory.max', 'memory.high'], used: ['anon', 'shmem'] },
  {
    line: /^\d+:memory:(.*)$/m,
    mount: '/sys/fs/cgroup/memory',
    limits: ['memory.limit_in_bytes'],
    used: ['total_rss', 'total_shmem'],
  },
];

export function readHostMemory(read: Read = readFileOrEmpty): HostMemory {
  const memory = parseMeminfo(read('/proc/meminfo'), read(`/proc/${ZFS_ARC_STATS_PATH}`));
  const totalBytes = memory.totalBytes ?? totalmem();
  const machine = { limitBytes: totalBytes, usedBytes: totalBytes - (memory.availableBytes ?? totalBytes) };
  const groups = [...limitedGroups(read, totalBytes)];
  const cgroupRatio = Math.max(0, ...groups.map(({ usedBytes, limitBytes }) => usedBytes / limitBytes));
  const pools = [machine, ...groups];
  const ownBytes = bytesIn(read('/proc/self/status'), 'RssAnon') ?? totalBytes;
  const machineBytes = Math.min(...pools.map(({ limitBytes }) => limitBytes));
  const leftBytes = Math.min(...pools.map(({ limitBytes, usedBytes }) => limitBytes - usedBytes + ownBytes));
  return { machineBytes, takenBytes: Math.max(0, machineBytes - leftBytes), cgroupRatio };
}

function* limitedGroups(read: Read, totalBytes: number): Generator<Pool> {
  const groups = read('/proc/self/cgroup');
  for (const { line, mount, limits, used } of hierarchies) {
    const names = line.exec(groups)?.[1]?.split('/').filter(Boolean);
    if (names === undefined) continue;
    for (let depth = 0; depth <= names.length; depth++) {
      const folder = [mount, ...names.slice(0, depth)].join('/');
      // A group without a limit has "max" in the file, or no file.
      const limitBytes = Math.min(...limits.map((file) => Number(read(`${folder}/${file}`)) || totalBytes));
      if (limitBytes >= totalBytes) continue;
      const stat = read(`${folder}/memory.stat`);
      yield { limitBytes, usedBytes: used.reduce((sum, name) => sum + (bytesIn(stat, name) ?? 0), 0) };
    }
  }
}

/** Finds a line such as "MemTotal: 1024 kB" or "anon 4096". */
function bytesIn(text: string, name: string): number | null {
  const found = new RegExp(`^${name}:?\\s+(\\d+)( kB)?$`, 'm').exec(text);
  return found && Number(found[1]) * (found[2] ? 1024 : 1);
}

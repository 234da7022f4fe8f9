/**
 * Pressure stall information of control groups (Documentation/accounting/psi.rst). The kernel keeps counting while a
 * process is too starved to measure anything itself.
 */
import { posix } from 'node:path';
import type { ResourceShortage } from '../../shared/contract/calls/sample.ts';
import { parsePressure } from './proc.ts';
import { readFileOrEmpty } from './read-proc.ts';

/** Percent of the last ten seconds. */
const SHORT_FROM = { memory: 20, cpu: 40 } as const;

type Read = typeof readFileOrEmpty;

const groupOf = (pid: number | 'self', read: Read) => /^0::(.*)$/m.exec(read(`/proc/${pid}/cgroup`))?.[1];

/** Hosts that also use cgroup v1 mount v2 at "unified". */
const pressureOf = (group: string, resource: ResourceShortage, read: Read) =>
  read(posix.join('/sys/fs/cgroup', group, `${resource}.pressure`)) ||
  read(posix.join('/sys/fs/cgroup/unified', group, `${resource}.pressure`));

/** What the control group of a process is waiting for. Memory comes first, because reclaiming it also takes CPU time. */
export function cgroupShortageOf(pid: number, read: Read = readFileOrEmpty): ResourceShortage | undefined {
  const group = groupOf(pid, read);
  // A process that a signal has stopped waits for nothing, whatever the rest of its group does.
  if (group === undefined || /^State:\s+T/im.test(read(`/proc/${pid}/status`))) return undefined;
  return (['memory', 'cpu'] as const).find(
    (resource) => (parsePressure(pressureOf(group, resource, read))?.someAvg10 ?? 0) >= SHORT_FROM[resource],
  );
}

/** Reads the parent of this process's group, because systemd resets a unit's own counters when it restarts the unit. */
export function memoryWaitTotalMs(read: Read = readFileOrEmpty): number | null {
  const group = groupOf('self', read);
  const found = group && /^some .*total=(\d+)/.exec(pressureOf(posix.dirname(group), 'memory', read));
  return found ? Math.round(Number(found[1]) / 1000) : null;
}

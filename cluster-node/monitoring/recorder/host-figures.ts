/**
 * The kernel's counters for this process and its host. The node reads them itself, because no agent runs without a
 * console.
 */
import { getHeapStatistics } from 'node:v8';
import { realpath, statfs } from 'node:fs/promises';
import type { DiskSpace } from '../../shared/judgement/host-problems.ts';
import { waitsForCpu } from '../../shared/judgement/detectors/shortage.ts';
import { memoryWaitTotalMs } from '../metrics/cgroup-pressure.ts';
import { countersOfMount, devicesOfMount, mountAt } from '../metrics/mount-devices.ts';
import { cpuBusyRatio, diskRates } from '../metrics/rates.ts';
import { readMemoryInfo, readProcFile } from '../metrics/read-proc.ts';
import * as proc from '../metrics/proc.ts';

/** The members of btrfs and ZFS can change while they are mounted. */
const FIND_DEVICES_MS = 60_000;
/** The highest usage at which a host still has capacity to spare. */
const SPARE_UP_TO = { cpuRatio: 0.6, memoryUsedRatio: 0.9 };

export class HostMetricsReader {
  /** Space of the file system with the data. null: not read yet. */
  space: DiskSpace | null = null;
  /** The node has waited for a CPU for much of the last sample. */
  isBusy = false;
  /** In the last sample, the host had CPU time and memory to spare for optional work. */
  hasCapacity = false;
  readonly #dataDir: string;
  #devices: { readonly mount: proc.Mount; readonly names: readonly string[] } | null = null;
  #findDevicesAtMs = 0;
  #diskUsedRatio: number | null = null;
  #before = this.#totals();

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** Reads the figures that may block on the disk, for the next `take`. Throws the system's error. */
  async checkDisk(): Promise<void> {
    if (performance.now() >= this.#findDevicesAtMs) {
      const mount = await mountAt(await realpath(this.#dataDir));
      this.#devices = mount && { mount, names: await devicesOfMount(mount) };
      this.#findDevicesAtMs = performance.now() + FIND_DEVICES_MS;
    }
    const { bavail, bfree, blocks: all, bsize, files, ffree } = await statfs(this.#dataDir);
    // Without root's reserve, as in the percentage of `df`.
    const blocks = all - bfree + bavail;
    const bytes = { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
    this.space = { mountPoint: this.#dataDir, ...bytes, inodesTotal: files, inodesFree: ffree };
    this.#diskUsedRatio = blocks > 0 ? 1 - bavail / blocks : null;
  }

  /** Figures of the `spanMs` since the last call. */
  take(spanMs: number) {
    const before = this.#before;
    const now = this.#totals();
    this.#before = now;
    const device = diskRates(before.disk, now.disk, spanMs);
    const { totalBytes, availableBytes } = readMemoryInfo();
    const heap = getHeapStatistics();
    const cpuWaitMs = known(Math.round((now.waitNs - before.waitNs) / 1e6));
    this.isBusy = spanMs > 0 && waitsForCpu({ cpuWaitMs, spanMs });
    const figures = {
      cpuRunMs: known(Math.round((now.runNs - before.runNs) / 1e6)),
      cpuWaitMs,
      residentBytes: known(Number(/^VmRSS:\s+(\d+)/m.exec(readProcFile('self/status'))?.[1]) * 1024),
      heapUsedRatio: heap.used_heap_size / heap.heap_size_limit,
      cpuRatio: cpuBusyRatio(before.cpu, now.cpu),
      stolenRatio: known((now.stolenTicks - before.stolenTicks) / ((now.cpu?.total ?? 0) - (before.cpu?.total ?? 0))),
      load1: proc.parseLoad1(readProcFile('loadavg')),
      memoryUsedRatio: totalBytes && availableBytes !== null ? 1 - availableBytes / totalBytes : null,
      memoryWaitTotalMs: memoryWaitTotalMs(),
      oomKills: readOomKillCount(),
      tcpRetransmits: known(now.retransmits - before.retransmits),
      tcpOutOfOrder: known(now.outOfOrder - before.outOfOrder),
      diskUsedRatio: this.#diskUsedRatio,
      deviceWriteMs: device.writeLatencyMs,
      deviceFlushMs: device.flushLatencyMs,
      deviceBusyRatio: device.busyRatio,
    };
    this.hasCapacity =
      !this.isBusy &&
      (figures.cpuRatio ?? 0) <= SPARE_UP_TO.cpuRatio &&
      (figures.memoryUsedRatio ?? 0) <= SPARE_UP_TO.memoryUsedRatio;
    return figures;
  }

  /** Counters that only grow. NaN: the kernel does not report it. */
  #totals() {
    const cpus = readProcFile('stat');
    // This file covers only the main thread: Documentation/scheduler/sched-stats.rst.
    const scheduled = /^([1-9]\d*) (\d+)/.exec(readProcFile('self/schedstat'));
    return {
      cpu: proc.parseCpuTimes(cpus),
      stolenTicks: Number(/^cpu +(?:\d+ ){7}(\d+)/.exec(cpus)?.[1]),
      runNs: Number(scheduled?.[1]),
      waitNs: Number(scheduled?.[2]),
      retransmits: Number(/^Tcp: (?:-?\d+ ){11}(\d+)/m.exec(readProcFile('net/snmp'))?.[1]),
      outOfOrder: outOfOrderSegments(),
      disk: this.#diskCounters(),
    };
  }

  /** Parses only the lines that it needs, because a host may have hundreds of devices. */
  #diskCounters(): proc.DiskCounters | undefined {
    if (this.#devices === null) return undefined;
    const { mount, names } = this.#devices;
    const lines = readProcFile('diskstats')
      .split('\n')
      .filter((line) => names.some((name) => line.includes(` ${name} `)));
    return countersOfMount(proc.parseDiskCounters(lines.join('\n')), mount, names);
  }
}

/** The file starts with a line of names and a line of values. The columns differ between kernels. */
function outOfOrderSegments(): number {
  const [names = '', values = ''] = readProcFile('net/netstat').split('\n', 2);
  return Number(values.split(' ')[names.split(' ').indexOf('TCPOFOQueue')]);
}

export function readOomKillCount(): number | null {
  return known(Number(/^oom_kill (\d+)/m.exec(readProcFile('vmstat'))?.[1]));
}

function known(value: number): number | null {
  return Number.isFinite(value) ? value : null;
}

/**
 * The kernel's counters for this process and its host. The node reads them itself, because no agent runs without a
 * console.
 */
import { stat, statfs } from 'node:fs/promises';
import { getHeapStatistics } from 'node:v8';
import * as proc from '../metrics/proc.ts';
import { cpuRatio, diskRates } from '../metrics/rates.ts';
import { readProc } from '../metrics/read-proc.ts';
import type { Space } from '../judgement/host-troubles.ts';

export class HostFigures {
  /** Space of the file system with the data. null: not read yet. */
  space: Space | null = null;
  readonly #dataDir: string;
  /** Finds the line of the data's device in /proc/diskstats. */
  #device: RegExp | null = null;
  #diskUsedRatio: number | null = null;
  #before = this.#totals();

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** Reads the figures that may block on the disk, for the next `take`. Throws the system's error. */
  async lookAtDisk(): Promise<void> {
    this.#device ??= devicePattern((await stat(this.#dataDir)).dev);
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
    const { totalBytes, availableBytes } = proc.parseMemory(readProc('meminfo'));
    const heap = getHeapStatistics();
    return {
      cpuRunMs: known(Math.round((now.runNs - before.runNs) / 1e6)),
      cpuWaitMs: known(Math.round((now.waitNs - before.waitNs) / 1e6)),
      residentBytes: known(Number(/^VmRSS:\s+(\d+)/m.exec(readProc('self/status'))?.[1]) * 1024),
      heapUsedRatio: heap.used_heap_size / heap.heap_size_limit,
      cpuRatio: cpuRatio(before.cpu, now.cpu),
      stolenRatio: known((now.stolenTicks - before.stolenTicks) / ((now.cpu?.total ?? 0) - (before.cpu?.total ?? 0))),
      load1: proc.parseLoad1(readProc('loadavg')),
      memoryUsedRatio: totalBytes && availableBytes !== null ? 1 - availableBytes / totalBytes : null,
      oomKills: oomKillsNow(),
      tcpRetransmits: known(now.retransmits - before.retransmits),
      diskUsedRatio: this.#diskUsedRatio,
      deviceWriteMs: device.writeLatencyMs,
      deviceFlushMs: device.flushLatencyMs,
      deviceBusyRatio: device.busyRatio,
    };
  }

  /** Counters that only grow. NaN: the kernel does not report it. */
  #totals() {
    const cpus = readProc('stat');
    // This file covers only the main thread: Documentation/scheduler/sched-stats.rst.
    const scheduled = /^([1-9]\d*) (\d+)/.exec(readProc('self/schedstat'));
    return {
      cpu: proc.parseCpuTimes(cpus),
      stolenTicks: Number(/^cpu +(?:\d+ ){7}(\d+)/.exec(cpus)?.[1]),
      runNs: Number(scheduled?.[1]),
      waitNs: Number(scheduled?.[2]),
      retransmits: Number(/^Tcp: (?:-?\d+ ){11}(\d+)/m.exec(readProc('net/snmp'))?.[1]),
      disk: proc.parseDiskCounters(this.#device?.exec(readProc('diskstats'))?.[0] ?? '')[0],
    };
  }
}

export function oomKillsNow(): number | null {
  return known(Number(/^oom_kill (\d+)/m.exec(readProc('vmstat'))?.[1]));
}

/** Splits a device number as major(3) and minor(3) do. */
function devicePattern(device: number): RegExp {
  return new RegExp(`^ *${(device >>> 8) & 0xfff} +${(device & 0xff) | ((device >>> 12) & 0xfff00)} .*`, 'm');
}

function known(value: number): number | null {
  return Number.isFinite(value) ? value : null;
}

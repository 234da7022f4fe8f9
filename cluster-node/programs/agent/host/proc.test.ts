import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import * as proc from '../../../monitoring/metrics/proc.ts';
import * as rates from '../../../monitoring/metrics/rates.ts';

/** See captures/README.md for where they come from. */
const capture = (name: string) => readFileSync(new URL(`captures/${name}.txt`, import.meta.url), 'utf8');

describe('parsing /proc captures of Linux 6.18', () => {
  it('counts CPU time as busy unless it is idle or I/O wait', () => {
    // cpu  7866 31 5187 348308 526 0 116 40 0 0
    const [, user, nice, system, idle, wait, irq, soft, steal] =
      /^cpu {2}(\d+) (\d+) (\d+) (\d+) (\d+) (\d+) (\d+) (\d+)/.exec(capture('stat'))!.map(Number) as [
        number,
        number,
        number,
        number,
        number,
        number,
        number,
        number,
        number,
      ];
    const busy = user + nice + system + irq + soft + steal;
    expect(proc.parseCpuTimes(capture('stat'))).toEqual({ busy, total: busy + idle + wait });
    const ratio = rates.cpuBusyRatio(proc.parseCpuTimes(capture('stat')), proc.parseCpuTimes(capture('stat-later')));
    expect(ratio).toBeGreaterThan(0);
    expect(ratio).toBeLessThan(1);
  });

  it('reads memory, load and uptime', () => {
    const { totalBytes, availableBytes } = proc.parseMeminfo(capture('meminfo'));
    expect(totalBytes).toBe(24_684_096 * 1024);
    expect(availableBytes).toBeGreaterThan(24e9);
    expect(proc.parseLoad1(capture('loadavg'))).toBe(Number(capture('loadavg').slice(0, 4)));
    expect(proc.parseUptimeSeconds(capture('uptime'))).toBeGreaterThan(1800);
  });

  it('reads the pressure averages, and a missing "full" line as unknown', () => {
    for (const name of ['cpu', 'memory', 'io']) {
      const pressure = proc.parsePressure(capture(`pressure-${name}`));
      expect(pressure?.someAvg10).toBeGreaterThanOrEqual(0);
      expect(pressure?.fullAvg10).toBeGreaterThanOrEqual(0);
    }
    expect(proc.parsePressure('some avg10=1.13 avg60=0.59 avg300=0.38 total=20870243\n')).toEqual({
      someAvg10: 1.13,
      fullAvg10: null,
    });
  });

  it('counts physical network cards, and other interfaces only if there is no card', () => {
    const interfaces = proc.parseNetworkInterfaces(capture('net-dev'));
    expect(interfaces.map(({ name }) => name)).toEqual(['lo', 'ifb0', 'ifb1', 'eth0']);
    const named = (counted: readonly proc.NetworkInterfaceBytes[]) => counted.map(({ name }) => name);
    expect(named(rates.interfacesForNetworkRates(interfaces, new Set(['eth0'])))).toEqual(['eth0']);
    expect(named(rates.interfacesForNetworkRates(interfaces, new Set()))).toEqual(['ifb0', 'ifb1', 'eth0']);
    const loopback = interfaces.filter(({ name }) => name === 'lo');
    expect(named(rates.interfacesForNetworkRates(loopback, new Set()))).toEqual(['lo']);
    const later = proc.parseNetworkInterfaces(capture('net-dev-later'));
    expect(rates.networkRates(interfaces, later, 1000).receiveBytesPerSecond).toBeGreaterThanOrEqual(0);
  });

  it('finds the mount of a path: the later of two on one mount point, and only by whole path components', () => {
    const mounts = proc.parseMounts(capture('self-mountinfo'));
    expect(proc.mountContaining(mounts, '/home/me/.synod')).toMatchObject({
      mountPoint: '/',
      source: '/dev/vda',
      fileSystem: 'ext4',
    });
    expect(proc.mountContaining(mounts, '/dev/shm/x')).toMatchObject({ mountPoint: '/dev/shm', deviceNumber: '0:27' });
    expect(proc.mountContaining(mounts, '/dev/shmx')).toMatchObject({ mountPoint: '/dev' });
    expect(proc.mountContaining([], '/')).toBeNull();
  });

  it('reads the disk counters, and derives plausible rates from them', () => {
    const find = (name: string) => proc.parseDiskCounters(capture(name)).find((disk) => disk.name === 'vda');
    const [before, now] = [find('diskstats'), find('diskstats-later')];
    expect(before?.deviceNumber).toBe('254:0');
    const figures = rates.diskRates(before, now, 60_000);
    expect(figures.writeBytesPerSecond).toBeGreaterThanOrEqual(0);
    expect(figures.busyRatio).toBeGreaterThanOrEqual(0);
    expect(figures.busyRatio).toBeLessThanOrEqual(1);
  });
});

describe('a host metric that cannot be measured is unknown, not zero,', () => {
  it('without /proc', () => {
    expect(proc.parseCpuTimes('')).toBeNull();
    expect(proc.parseLoad1('')).toBeNull();
    expect(proc.parseUptimeSeconds('')).toBeNull();
    expect(proc.parseMeminfo('')).toEqual({ totalBytes: null, availableBytes: null });
    expect(proc.parsePressure('')).toBeNull();
    expect(proc.parseNetworkInterfaces('')).toEqual([]);
    expect(proc.parseMounts('')).toEqual([]);
    expect(proc.parseDiskCounters('')).toEqual([]);
  });

  it("in the first sampling interval, and when the kernel's counters have decreased", () => {
    expect(rates.cpuBusyRatio(null, { busy: 1, total: 2 })).toBeNull();
    expect(rates.networkRates([], [{ name: 'eth0', received: 5, sent: 5 }], 1000).sendBytesPerSecond).toBeNull();
    const disk = proc.parseDiskCounters(capture('diskstats')).find(({ name }) => name === 'vda');
    if (!disk) throw new Error('no vda in the capture');
    expect(rates.diskRates(undefined, disk, 1000)).toEqual(rates.unknownDiskRates);
    expect(rates.diskRates(disk, { ...disk, writes: 1 }, 1000)).toEqual(rates.unknownDiskRates);
  });
});

it('disk latencies, rates and the busy ratio are computed from two sets of counters', () => {
  const before = proc.parseDiskCounters('254 0 vda 100 0 800 50 200 0 1600 400 0 1000 0')[0];
  const now = proc.parseDiskCounters('254 0 vda 110 0 880 70 204 0 1664 410 0 1500 0')[0];
  expect(rates.diskRates(before, now, 2000)).toEqual({
    readLatencyMs: 2,
    writeLatencyMs: 2.5,
    readBytesPerSecond: (80 * 512) / 2,
    writeBytesPerSecond: (64 * 512) / 2,
    busyRatio: 0.25,
    flushLatencyMs: null,
    queueDepth: 0,
  });
  expect(rates.diskRates(before, before, 2000).writeLatencyMs).toBeNull();
});

it('queue depth and flush latency are computed from the diskstats fields of newer kernels', () => {
  const line = (waitedMs: number, flushes: number, flushMs: number) =>
    `254 0 vda 100 0 800 50 200 0 1600 400 0 1000 ${waitedMs} 0 0 0 0 ${flushes} ${flushMs}`;
  const [before, now] = [line(3000, 7, 20), line(6000, 11, 28)].map((text) => proc.parseDiskCounters(text)[0]);
  expect(rates.diskRates(before, now, 2000)).toMatchObject({ queueDepth: 1.5, flushLatencyMs: 2 });
});

it.each([
  ['36 1 98:0 / / ro,noatime - ext4 /dev/sda1 ro', true],
  ['36 1 98:0 / / rw,noatime - ext4 /dev/sda1 rw,emergency_ro', true],
  ['36 1 98:0 / / rw,noatime - ext4 /dev/sda1 rw,errors=remount-ro', false],
])('a read-only file system is recognized from its mount options: %s', (line, expected) => {
  expect(proc.parseMounts(line).map(proc.isReadOnlyMount)).toEqual([expected]);
});

it('escaped spaces in mount points are decoded as in proc_pid_mountinfo(5)', () => {
  const [mount] = proc.parseMounts('36 35 98:0 /mnt1 /my\\040data rw,noatime master:1 shared:2 - ext3 /dev/root rw\n');
  const options = ['rw', 'noatime', 'rw'];
  expect(mount).toEqual({
    deviceNumber: '98:0',
    mountPoint: '/my data',
    fileSystem: 'ext3',
    source: '/dev/root',
    options,
  });
});

import { describe, expect, it } from 'vitest';
import { Random } from '../../../../../cluster-node/shared/basics/random.ts';
import type { DiskSample, HostSample } from '../../../../../cluster-node/shared/contract/calls/sample.ts';
import { forecastDiskFull } from './forecast.ts';
import { type HostFindings, judgeHost } from './host-verdict.ts';
import { judgeDiskSync } from './sync-verdict.ts';

const T = 1_700_000_000_000;
const HOUR = 3_600_000;

describe('the forecast of when a disk will be full', () => {
  const points = (count: number, value: (at: number) => number | null, stepMs = 60_000) =>
    Array.from({ length: count }, (_, at) => ({ atUnixMs: T + at * stepMs, value: value(at) }));

  it('is accurate for a disk that fills evenly, and lies between its bounds', () => {
    const forecast = forecastDiskFull(points(600, (at) => 0.5 + at * 0.0004));
    if (forecast.kind !== 'fills') throw new Error(forecast.why);
    const exact = T + (0.5 / 0.0004) * 60_000;
    expect(Math.abs(forecast.fullAtUnixMs - exact)).toBeLessThan(HOUR / 2);
    expect(forecast.earliestUnixMs).toBeLessThanOrEqual(forecast.fullAtUnixMs);
    expect(forecast.latestUnixMs).toBeGreaterThanOrEqual(forecast.fullAtUnixMs);
  });

  it.each([1, 2, 3, 4, 5])('has bounds close to the true time for noisy growth (seed %i)', (seed) => {
    const random = new Random(seed);
    const next = () => random.next();
    const slope = 0.0002 + next() * 0.0003;
    const forecast = forecastDiskFull(points(600, (at) => 0.4 + at * slope + (next() - 0.5) * 0.02));
    if (forecast.kind !== 'fills') throw new Error(forecast.why);
    const exact = T + (0.6 / slope) * 60_000;
    const slack = 0.1 * (exact - T);
    expect(forecast.earliestUnixMs).toBeLessThan(exact + slack);
    expect(forecast.latestUnixMs).toBeGreaterThan(exact - slack);
  });

  it.each([
    ['that stands still', () => 0.6, /^it is not filling up$/],
    ['that empties', (at: number) => 0.9 - at * 0.0005, /^it is not filling up$/],
    ['that goes up and down', (at: number) => 0.5 + 0.1 * Math.sin(at / 40), /is not filling up/],
    [
      'that filled and then stopped',
      (at: number) => (at < 300 ? 0.3 + at * 0.001 : 0.6),
      /^it is not filling up steadily$/,
    ],
    ['that fills too slowly to tell', (at: number) => 0.1 + at * 0.000_01, /at most ten times/],
    ['that is full', () => 1, /^it is full$/],
    [
      'of which little is known',
      (at: number) => (at < 10 ? 0.5 + at * 0.01 : null),
      /^this console has not monitored it for long enough$/,
    ],
  ])('is replaced by a reason for a disk %s', (_, value, why) => {
    expect(forecastDiskFull(points(600, value))).toEqual({ kind: 'none', why: expect.stringMatching(why) as string });
  });

  it('is not skewed by a snapshot file that comes and goes', () => {
    const forecast = forecastDiskFull(points(600, (at) => 0.5 + at * 0.0004 + (at % 100 < 10 ? 0.1 : 0)));
    if (forecast.kind !== 'fills') throw new Error(forecast.why);
    expect(Math.abs(forecast.fullAtUnixMs - (T + 1250 * 60_000))).toBeLessThan(3 * HOUR);
  });
});

describe("the comparison of a node's fsync latency with that of its disk device", () => {
  const disk = { flushLatencyMs: null, writeLatencyMs: null, queueDepth: 1, busyRatio: 0.1 };

  it.each([
    [null, disk, 'unknown', 'the node did not sync'],
    [5, { ...disk, flushLatencyMs: 2 }, 'ok', 'the device takes 2 ms'],
    [
      80,
      { ...disk, flushLatencyMs: 60, queueDepth: 9 },
      'warn',
      'the device itself takes 60 ms on average, with 9 requests',
    ],
    [80, { ...disk, writeLatencyMs: 0.5 }, 'warn', 'the time is spent in the file system'],
    [80, disk, 'warn', 'the latency of the device is unknown'],
    [5, null, 'unknown', 'is unknown'],
  ])('gives the expected level and text for syncs of %s ms', (nodeP99Ms, figures, level, text) => {
    expect(judgeDiskSync({ nodeP99Ms, nodeP50Ms: nodeP99Ms, disk: figures })).toEqual({
      level,
      text: expect.stringContaining(text) as string,
    });
  });
});

/** A case, its readings, and the expected level, subject and text. */
type Row = readonly [string, unknown, string, string, RegExp];

describe('the health of a host', () => {
  const disk: DiskSample = {
    mountPoint: '/srv/data',
    device: '/dev/sdb',
    fileSystem: 'ext4',
    totalBytes: 100,
    freeBytes: 60,
    readLatencyMs: null,
    writeLatencyMs: 1,
    readBytesPerSecond: 0,
    writeBytesPerSecond: 0,
    busyRatio: 0,
    holdsData: true,
    name: 'sdb',
    readOnly: false,
    inodesTotal: 100,
    inodesFree: 90,
    flushLatencyMs: 1,
    queueDepth: 0,
  };
  const sample: HostSample = {
    uptimeSeconds: 1,
    cpuRatio: 0.1,
    cpuCount: 2,
    load1: 0,
    memoryTotalBytes: 100,
    memoryAvailableBytes: 50,
    pressure: { cpu: null, memory: null, io: null },
    networkReceiveBytesPerSecond: 0,
    networkSendBytesPerSecond: 0,
    disks: [disk],
    hardware: null,
    drives: null,
  };
  const none = { found: [], unknown: null };
  const hardware = { temperatures: none, memory: none, raids: none };
  const findings = (change: Partial<HostFindings> = {}): HostFindings => ({
    hostId: 'h-aaaaaaaa',
    nowUnixMs: T,
    sample,
    sampledAtUnixMs: T,
    clock: { offsetMs: 3, doubtMs: 1 },
    hardware,
    drives: none,
    verdicts: [],
    forecasts: new Map(),
    syncs: [],
    ...change,
  });
  const withDisk = (change: Partial<DiskSample>) => ({ sample: { ...sample, disks: [{ ...disk, ...change }] } });
  const raid = { name: 'md0', level: 'raid1', isActive: true, disks: 2, working: 1, action: null, progressRatio: null };

  it('is ok only as far as data is available, and lists what is unknown', () => {
    const judged = judgeHost(findings({ hardware: null, drives: null, clock: { offsetMs: 3, doubtMs: null } }));
    expect(judged).toMatchObject({ level: 'ok', headline: 'No problems found in the available data.', reasons: [] });
    expect(judged.unknowns.map(({ subject }) => subject)).toEqual([
      'temperature',
      'memory errors',
      'arrays',
      'drives',
      'clock',
      'storage and network',
    ]);
    expect(judgeHost(findings({ devices: [] })).unknowns).toEqual([]);
  });

  it('is unknown if the host is not reporting', () => {
    const judged = judgeHost(findings({ sample: null, sampledAtUnixMs: null }));
    expect(judged).toMatchObject({ level: 'unknown', headline: 'The host is not reporting.' });
  });

  it.each([
    ['full disk', withDisk({ freeBytes: 2 }), 'bad', 'disk /srv/data', /98 % of its space/],
    ['nearly full disk', withDisk({ freeBytes: 12 }), 'warn', 'disk /srv/data', /88 % of its space/],
    ['no inodes', withDisk({ inodesFree: 1 }), 'bad', 'disk /srv/data', /99 % of its inodes/],
    ['read-only data', withDisk({ readOnly: true }), 'bad', 'disk /srv/data', /is read-only/],
    ['slow device', withDisk({ flushLatencyMs: 300 }), 'warn', 'disk /srv/data', /300 ms/],
    [
      'degraded array',
      { hardware: { ...hardware, raids: { ...none, found: [raid] } } },
      'bad',
      'array md0',
      /1 of 2 disks/,
    ],
    [
      'array that is rebuilt',
      { hardware: { ...hardware, raids: { ...none, found: [{ ...raid, action: 'recovery', progressRatio: 0.085 }] } } },
      'warn',
      'array md0',
      /recovery, 9 % done/,
    ],
    [
      'memory errors',
      {
        hardware: {
          ...hardware,
          memory: { ...none, found: [{ name: 'mc0', corrected: 0, uncorrected: 2, modules: [] }] },
        },
      },
      'bad',
      'memory',
      /2 errors could not be corrected/,
    ],
    [
      'heat',
      {
        hardware: {
          ...hardware,
          temperatures: { ...none, found: [{ sensor: 'CPU', celsius: 92, criticalCelsius: 100 }] },
        },
      },
      'warn',
      'temperature',
      /92 °C/,
    ],
    ['clock', { clock: { offsetMs: 900, doubtMs: 10 } }, 'warn', 'clock', /900 ± 10 ms/],
    [
      'pressure',
      { sample: { ...sample, pressure: { cpu: null, memory: null, io: { someAvg10: 80, fullAvg10: 55 } } } },
      'warn',
      'disks',
      /55 % of the time/,
    ],
  ] as const)('gives its reason: %s', (...row: Row) => {
    const [, change, level, subject, text] = row;
    const { reasons, level: judged } = judgeHost(findings(change as Partial<HostFindings>));
    expect([judged, reasons.length]).toEqual([level, 1]);
    expect(reasons[0]).toMatchObject({ level, subject, text: expect.stringMatching(text) as string });
    expect(reasons[0]?.nextStep).not.toBe('');
  });

  it('does not warn of a clock offset that the measurement error could explain', () => {
    expect(judgeHost(findings({ clock: { offsetMs: 900, doubtMs: 700 } })).reasons).toEqual([]);
  });

  it('warns of a disk that will be full within days, with the earliest and latest estimate', () => {
    const day = 24 * HOUR;
    const forecast = {
      fullAtUnixMs: T + 3 * day,
      earliestUnixMs: T + 2 * day,
      latestUnixMs: T + 5 * day,
      observedMs: day,
    };
    const judged = judgeHost(findings({ forecasts: new Map([['/srv/data', { kind: 'fills', ...forecast }]]) }));
    expect(judged.reasons[0]?.text).toBe('At the current rate it will be full in about 3 d (between 2 d and 5 d).');
  });

  it('has the worst problem as its headline', () => {
    const both = findings({
      ...withDisk({ freeBytes: 12 }),
      hardware: { ...hardware, raids: { ...none, found: [raid] } },
    });
    expect(judgeHost(both)).toMatchObject({ level: 'bad', headline: 'Array md0: 1 of 2 disks are working.' });
  });
});

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Drive } from '../../shared/contract/host/hardware.ts';
import type { DriveReading } from '../../shared/contract/host/host-report.ts';
import { unknownDrive } from '../../shared/formats/smartctl.ts';
import { PrometheusExposition } from '../metrics/exposition.ts';
import { writeHostMetrics } from './host-metrics.ts';
import { HostMonitor } from './host-monitor.ts';

const silent = unknownDrive({ device: '/dev/nvme0', type: 'nvme' }, 'it gives no SMART data');
const attribute = { key: 'nvme-media-errors', name: '', normalised: null, threshold: null, isPrefail: null };
const drive = (errors: number, change: Partial<Drive> = {}): Drive => {
  return {
    ...silent,
    unknown: null,
    serial: 'A',
    passed: true,
    attributes: [{ ...attribute, value: errors }],
    ...change,
  };
};
const [WARN, BAD] = ['warn drive /dev/nvme0', 'bad drive /dev/nvme0'];

class Host {
  readonly root = mkdtempSync(join(tmpdir(), 'synod-watch-'));
  readonly events: string[] = [];
  readonly space = { mountPoint: '/data', totalBytes: 100, freeBytes: 50, inodesTotal: 0, inodesFree: 0 };
  readonly isBusy = false;
  nowMs = 0;
  source: () => Promise<DriveReading> = () => Promise.reject(new Error('no file'));
  watch = this.start();

  constructor() {
    onTestFinished(async () => {
      // Waits for the last write.
      await this.watch.acceptDrives({}).catch(() => undefined);
      rmSync(this.root, { recursive: true });
    });
  }

  start(keptPath = join(this.root, 'drives.json')): HostMonitor {
    return new HostMonitor({
      keptPath,
      source: { kind: 'timer', everyMs: 5000, read: () => this.source() },
      nowMs: () => this.nowMs,
      devices: {
        dataDir: this.root,
        keptPath: join(this.root, 'devices.json'),
        sources: { sys: this.root, proc: this.root, run: this.root, ask: () => Promise.resolve('') },
      },
      logger: { info: () => undefined, warn: () => undefined },
      recorder: { host: this, event: ({ kind }) => void this.events.push(`${this.nowMs / 1000} ${kind}`) },
    });
  }

  put(path: string, text: string): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), text);
  }

  async pass(seconds = 30): Promise<string[]> {
    this.nowMs += 1000 * seconds;
    await this.watch.check();
    return this.watch.report.findings.map(({ level, subject }) => `${level} ${subject}`);
  }

  read(...found: Drive[]): Promise<string[]> {
    const reading = { found, unknown: null, atUnixMs: this.nowMs };
    this.source = () => Promise.resolve(reading);
    return this.pass();
  }

  get metrics(): string {
    const text = new PrometheusExposition();
    writeHostMetrics(text, this.watch);
    return text.toString();
  }
}

it('the host health monitor still reports the problems that it can see without root while SMART reads hang, and omits unknown metrics', async () => {
  const host = new Host();
  expect(await host.pass()).toEqual([]);
  expect(new Set(host.metrics.match(/part="\w+"/g))).toEqual(new Set(['part="space"']));
  host.source = () => new Promise(() => undefined);
  void host.pass();
  host.space.freeBytes = 10;
  host.put('mdstat', 'md0 : active raid1 sda1[0]\n      100 blocks [2/1] [U_]\n');
  host.put('devices/system/edac/mc/mc0/ce_count', '0');
  host.put('devices/system/edac/mc/mc0/ue_count', '2');
  for (const chip of [0, 1]) {
    host.put(`class/hwmon/hwmon${chip}/temp1_input`, `9${chip}000`);
    host.put(`class/hwmon/hwmon${chip}/temp1_crit`, '91000');
  }
  await expect
    .poll(() => host.pass(), { timeout: 20_000 })
    .toEqual(['bad array md0', 'bad memory', 'bad temperature', 'warn disk /data']);
  expect(host.metrics).toContain('synod_raid_missing_disks{array="md0"} 1');
  expect(host.metrics).toContain('synod_memory_errors_total{controller="mc0",kind="uncorrected"} 2');
  expect(host.metrics.match(/celsius\{.*/g)).toEqual(['celsius{sensor="sensor temp1"} 91']);
});

it('a drive whose SMART error count rises is reported as bad, also across a node restart, until an operator accepts the new count', async () => {
  const host = new Host();
  expect(await host.read(drive(1))).toEqual([WARN]);
  await expect.poll(() => readFileSync(join(host.root, 'drives.json'), 'utf8'), { timeout: 20_000 }).toContain('nvme0');
  host.watch = host.start();
  expect(await host.read(drive(2))).toEqual([BAD]);
  expect(host.metrics).toContain(
    'synod_drive_defects{device="/dev/nvme0",type="nvme",attribute="nvme-media-errors"} 2',
  );
  await host.watch.acceptDrives({ A: { atUnixMs: 0, values: { [attribute.key]: 3 } } });
  host.watch = host.start();
  expect(await host.read(drive(3))).toEqual([WARN]);
  expect(await host.read(drive(4))).toEqual([BAD]);
});

it('a drive reported as bad stays so while it sleeps, does not answer or is gone, until a new drive replaces it', async () => {
  const host = new Host();
  const other = drive(0, { serial: 'B', device: '/dev/nvme1' });
  await host.read(drive(0, { passed: false }), other);
  expect(await host.read({ ...silent, obstacle: 'asleep' }, other)).toEqual([BAD]);
  expect(host.watch.report.findings[0]?.text).toBe('SMART says that it is failing.');
  expect(await host.read(silent, other)).toEqual([BAD]);
  expect(await host.read(drive(0, { serial: 'B' }))).toEqual([BAD]);
  expect(await host.read(drive(0, { serial: 'C' }))).toEqual([]);
});

it('a healthy drive that vanishes from the host is reported as bad, unless smartctl is unavailable', async () => {
  const host = new Host();
  expect(await host.read(drive(0))).toEqual([]);
  host.source = () => Promise.resolve({ found: [], unknown: 'no smartctl', atUnixMs: 1 });
  expect(await host.pass()).toEqual([]);
  expect(await host.read()).toEqual([BAD]);
  expect(host.watch.report.findings[0]?.text).toBe('It no longer answers. Its serial number is A.');
  await host.watch.acceptDrives({});
  expect(await host.read()).toEqual([]);
});

it.each<Partial<Drive>>([
  { model: 'IET VIRTUAL-DISK' },
  { model: 'Amazon Elastic Block Store' },
  { isExternal: true },
  { protocol: 'SCSI', attributes: [], celsius: 0 },
])("a detached volume with %j is forgotten, and does not count as a dead drive's replacement", async (change) => {
  const host = new Host();
  const volume = drive(0, { serial: 'V', ...change });
  expect([await host.read(volume), await host.read()]).toEqual([[], []]);
  await host.read(drive(0));
  expect([await host.read(), await host.read(volume)]).toEqual([[BAD], [BAD]]);
});

it('a drive that is still listed is reported as bad after two failed SMART reads, and one that its RAID array lost is not reported twice', async () => {
  const host = new Host();
  await host.read(drive(0));
  expect([await host.read(silent), await host.read(silent)]).toEqual([[], [BAD]]);
  host.watch.drives.noteLostByArray('A');
  expect(await host.read()).toEqual([]);
  // It still has its baseline.
  expect(await host.read(drive(1))).toEqual([BAD]);
});

it('a RAID array whose last disk has failed is reported as bad', async () => {
  const host = new Host();
  host.put('mdstat', 'md0 : broken raid1 sda1[0]\n      100 blocks [2/1] [U_]\n');
  expect(await host.pass()).toEqual(['bad array md0']);
});

it("an operator's acceptance of the host's current drives clears the warning about a missing drive, but not about a failing drive", async () => {
  const host = new Host();
  await host.read(drive(0, { passed: false }));
  expect((await host.watch.acceptDrives({})).findings).toHaveLength(1);
  await host.read();
  expect((await host.watch.acceptDrives({})).findings).toEqual([]);
});

it('the host health monitor reports overdue SMART readings, and keeps reporting the problems that it found earlier', async () => {
  const host = new Host();
  await host.read(drive(0, { passed: false }));
  await host.pass(34 * 60);
  expect(host.watch.report.smart).toMatchObject({ isOverdue: false, drives: 1, unknown: null });
  expect(await host.pass(120)).toEqual([BAD]);
  expect(host.watch.report.smart).toMatchObject({ isOverdue: true, drives: 0 });
  expect(host.metrics).not.toContain('synod_drive_passed');
});

it('a hardware problem is recorded when it appears, each minute and when it ends, even if the file of known drive states cannot be written', async () => {
  const host = new Host();
  host.watch = host.start(join(host.root, 'missing/drives.json'));
  for (const celsius of [30, 71, 72, 73, 61, 62, 63, 30]) await host.read(drive(0, { celsius }));
  expect(host.events).toEqual(['60 hostFinding', '120 hostFinding', '150 hostFinding', '240 hostMended']);
});

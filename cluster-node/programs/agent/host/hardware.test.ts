import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { drivesSchema, hardwareReadingsSchema } from '../../../shared/contract/host/hardware.ts';
import { parseSmartctlDrive } from '../../../shared/formats/smartctl.ts';
import { readHardware } from '../../../monitoring/hardware/hardware.ts';
import { parseMdstat } from '../../../monitoring/hardware/mdstat.ts';
import { BackgroundReader } from './slow-reader.ts';
import { findRaidControllers, smartctlTypesFor } from '../../../monitoring/hardware/controllers.ts';
import { listDisks, readDrives, type SmartReaderDeps } from '../../../monitoring/hardware/smart-reader.ts';

/** See captures/README.md for where they come from. */
const capture = (name: string) => readFileSync(new URL(`captures/${name}`, import.meta.url), 'utf8');
/** See test/fixtures/hardware/README.md. */
const written = (name: string) =>
  readFileSync(new URL(`../../../../test/fixtures/hardware/${name}`, import.meta.url), 'utf8');
const at = { device: '/dev/sda', type: 'auto' };
const valueOf = (drive: ReturnType<typeof parseSmartctlDrive>, key: string) =>
  drive.attributes.find((attribute) => attribute.key === key)?.value;

describe('parsing captured smartctl output', () => {
  it('reads the model, health and attributes of an ATA drive', () => {
    const drive = parseSmartctlDrive(capture('smart-ata.json'), at);
    expect(drive).toMatchObject({
      type: 'sat',
      model: 'ST3200820AS',
      powerOnHours: 100_216,
      celsius: 35,
      passed: true,
    });
    expect([valueOf(drive, 'ata-5'), valueOf(drive, 'ata-199'), drive.unknown]).toEqual([0, 0, null]);
    expect(drive.attributes.find(({ key }) => key === 'ata-5')).toMatchObject({ normalised: 100, threshold: 36 });
  });

  it('reads the health, wear and media errors of an NVMe drive', () => {
    const drive = parseSmartctlDrive(capture('smart-nvme.json'), at);
    expect(drive).toMatchObject({ protocol: 'NVMe', celsius: 29, passed: true, unknown: null });
    expect([valueOf(drive, 'nvme-percentage-used'), valueOf(drive, 'nvme-media-errors')]).toEqual([16, 0]);
  });

  it('reads the health and defects of a SAS drive behind a MegaRAID controller', () => {
    const drive = parseSmartctlDrive(capture('smart-megaraid.json'), { device: '/dev/bus/0', type: 'megaraid,0' });
    expect(drive).toMatchObject({ type: 'megaraid,0', model: 'TOSHIBA AL15SEB24EQY', celsius: 32, passed: true });
    expect([valueOf(drive, 'scsi-grown-defects'), valueOf(drive, 'scsi-read-corrected')]).toEqual([0, 4]);
  });

  it('reports the health of a virtual disk as unknown, with the reason', () => {
    const drive = parseSmartctlDrive(capture('smart-virtual.json'), at);
    expect(drive).toMatchObject({ passed: null, unknown: 'smartctl says: /dev/vda: Unable to detect device type' });
    expect(parseSmartctlDrive('', at).unknown).toBe('the output of smartctl could not be parsed');
  });
});

describe('parsing smartctl output that was derived from its source code', () => {
  it.each(['7.3', '7.4'])('reads the errors and wear of a SAS flash drive from version %s', (version) => {
    const drive = parseSmartctlDrive(written(`smart-sas-ssd-${version}.json`), at);
    expect([valueOf(drive, 'scsi-percentage-used'), valueOf(drive, 'scsi-read-uncorrected')]).toEqual([87, 2]);
    expect(drive.isFlash).toBe(true);
  });

  it('unpacks attributes in which a drive stores several numbers', () => {
    const drive = parseSmartctlDrive(written('smart-seagate-packed.json'), at);
    expect(['ata-5', 'ata-187', 'ata-190'].map((key) => valueOf(drive, key))).toEqual([0, 0, 55]);
    expect(drive.attributes.map(({ isPrefail }) => isPrefail)).toEqual([true, false, false, false]);
  });
});

describe("the search for a host's drives and their SMART data", () => {
  const answers = (
    table: Readonly<Record<string, string>>,
    disks: { name: string; vendor: string; model: string }[],
  ) => {
    const asked: string[] = [];
    const deps: SmartReaderDeps = {
      run: async (args) => {
        const key = args.filter((word) => !/^--(json|nocheck|info|health|attributes|log|device)/.test(word)).join(' ');
        asked.push(key);
        return table[key] ?? capture('smart-virtual.json');
      },
      disks: async () => disks,
      controllers: async () => [],
      nowMs: () => 0,
    };
    return { parts: deps, asked };
  };

  it("queries the drives that smartctl's scan lists, and not the controller's volume", async () => {
    const scan = {
      '--scan-open': capture('smart-scan-megaraid.json'),
      'megaraid,0 /dev/bus/0': capture('smart-megaraid.json'),
    };
    const { parts, asked } = answers(scan, [{ name: 'sda', vendor: 'DELL', model: 'PERC H730' }]);
    const drives = drivesSchema.parse(await readDrives(parts));
    expect(drives.found.map(({ type, unknown }) => [type, unknown === null])).toEqual([
      ['megaraid,0', true],
      ['megaraid,1', false],
    ]);
    expect(asked).not.toContain('/dev/sda');
  });

  it('queries the drives behind a listed RAID volume, and never reports the volume as healthy', async () => {
    const volume = { smartctl: {}, scsi_model_name: 'HPE LOGICAL VOLUME', smart_status: { passed: true } };
    const table = {
      '--scan-open': JSON.stringify({ devices: [{ name: '/dev/sda', type: 'scsi' }] }),
      'scsi /dev/sda': JSON.stringify(volume),
    };
    expect((await readDrives(answers(table, []).parts)).found).toMatchObject([{ device: '/dev/sda', passed: null }]);
    const { parts } = answers({ ...table, 'cciss,1 /dev/sda': capture('smart-megaraid.json') }, []);
    expect((await readDrives(parts)).found).toMatchObject([{ model: 'TOSHIBA AL15SEB24EQY' }]);
  });

  it("tries the controller's device types if smartctl's scan finds nothing", async () => {
    const table = { 'megaraid,2 /dev/sda': capture('smart-megaraid.json') };
    const { parts, asked } = answers(table, [{ name: 'sda', vendor: 'AVAGO', model: 'MR9361' }]);
    const { found } = await readDrives(parts);
    expect(found).toMatchObject([{ device: '/dev/sda', passed: true }]);
    expect(asked.at(-1)).toBe('megaraid,6 /dev/sda');
  });

  it('reports why a disk has no SMART data, and that smartctl is missing', async () => {
    const { parts } = answers({}, [{ name: 'vda', vendor: '', model: '' }]);
    const why = expect.stringContaining('Unable to detect') as string;
    expect((await readDrives(parts)).found).toMatchObject([{ device: '/dev/vda', passed: null, unknown: why }]);
    expect(await readDrives({ ...parts, run: async () => null })).toEqual({
      found: [],
      unknown: 'smartctl is not installed on the host (package smartmontools)',
    });
  });

  it('lists an NVMe drive once, and also a drive with two paths', async () => {
    const scan = { '--scan-open': written('smart-scan-nvme.json'), 'nvme /dev/nvme0': capture('smart-nvme.json') };
    const nvme = answers(scan, [{ name: 'nvme0n1', vendor: '', model: '' }]);
    expect((await readDrives(nvme.parts)).found).toMatchObject([{ device: '/dev/nvme0', passed: true }]);
    expect(nvme.asked).toEqual(['--scan-open', 'nvme /dev/nvme0']);
    const [one, other] = [written('smart-sas-ssd-7.3.json'), written('smart-sas-ssd-7.3.json')];
    const disk = { vendor: 'SAMSUNG', model: 'MZILT960HBHQ' };
    const paths = answers({ '/dev/sda': one, '/dev/sdb': other }, [
      { name: 'sda', ...disk },
      { name: 'sdb', ...disk },
    ]);
    expect((await readDrives(paths.parts)).found.map(({ device }) => device)).toEqual(['/dev/sda']);
  });

  it('queries an Areca controller through its own device, not through its volume', async () => {
    const volumes = [{ name: 'sda', vendor: 'Areca', model: 'ARC-1882' }];
    const { parts, asked } = answers({ 'areca,2 /dev/sg3': capture('smart-ata.json') }, volumes);
    const drives = await readDrives({
      ...parts,
      controllers: async () => [{ device: '/dev/sg3', types: [['areca,1', 'areca,2', 'areca,3']] }],
    });
    expect(drives.found).toMatchObject([{ device: '/dev/sg3', model: 'ST3200820AS' }]);
    expect(asked).not.toContain('/dev/sda');
  });

  it.each([
    ['DELL', 'PERC H730 Mini', 'megaraid,0'],
    ['HP', 'LOGICAL VOLUME', 'cciss,0'],
    ['Adaptec', 'Array', 'aacraid,0,0,0'],
    ['ATA', 'WDC WD20EFRX', 'sat'],
  ])('tries a disk of the vendor %s and model %s with the type %s first', (vendor, model, type) => {
    expect(smartctlTypesFor(vendor, model)[0]).toBe(type);
  });
});

describe('parsing a constructed mdstat with firmware RAID', () => {
  it('lists the arrays, but not the container that holds their metadata', () => {
    expect(parseMdstat(written('mdstat-imsm.txt')).map(({ name, isActive }) => [name, isActive])).toEqual([
      ['md126', true],
      ['md125', false],
    ]);
  });
});

describe('parsing a captured mdstat', () => {
  it('distinguishes intact, degraded, rebuilding and inactive arrays', () => {
    expect(
      Object.fromEntries(parseMdstat(capture('mdstat.txt')).map(({ name, ...rest }) => [name, rest])),
    ).toMatchObject({
      md3: { level: 'raid6', isActive: true, disks: 8, working: 8, action: null },
      md4: { level: 'raid1', isActive: false },
      md6: { disks: 2, working: 1, action: 'recovery', progressRatio: 0.085 },
      md7: { level: 'raid6', disks: 4, working: 3, action: null },
      md9: { action: 'resync', progressRatio: null },
      md10: { level: 'raid0', disks: null, working: null },
      md11: { level: 'raid1', isActive: true, disks: 2, working: 2 },
    });
    expect(parseMdstat('Personalities : \nunused devices: <none>\n')).toEqual([]);
  });
});

describe("reading a host's hardware from a constructed /sys", () => {
  const root = mkdtempSync(join(tmpdir(), 'sy-sys-'));
  afterAll(() => rmSync(root, { recursive: true }));
  const put = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  };

  it('reports each kind of hardware as unknown, with a reason, if its directories are missing', async () => {
    const nothing = hardwareReadingsSchema.parse(
      await readHardware({ sys: join(root, 'none'), proc: join(root, 'none') }),
    );
    expect(Object.values(nothing).map(({ found, unknown }) => [found.length, typeof unknown])).toEqual([
      [0, 'string'],
      [0, 'string'],
      [0, 'string'],
    ]);
  });

  it('lists disks without their multipath aliases, and RAID controllers by their control device', async () => {
    for (const disk of ['nvme0n1', 'nvme0c0n1', 'dm-0', 'md127', 'loop0', 'sda'])
      put(`block/${disk}/device/model`, 'A');
    expect((await listDisks(root)).map(({ name }) => name).toSorted()).toEqual(['nvme0n1', 'sda']);
    for (const [host, driver] of ['ahci', '3w-9xxx', '3w-9xxx'].entries())
      put(`class/scsi_host/host${host}/proc_name`, driver);
    put('class/scsi_generic/sg0/device/type', '0');
    put('class/scsi_generic/sg0/device/vendor', 'Areca');
    put('class/scsi_generic/sg1/device/type', '3');
    put('class/scsi_generic/sg1/device/vendor', 'Areca');
    const found = await findRaidControllers(root);
    expect(found.map(({ device, types }) => [device, types[0]?.[0]])).toEqual([
      ['/dev/twa0', '3ware,0'],
      ['/dev/twa1', '3ware,0'],
      ['/dev/sg1', 'areca,1'],
    ]);
  });

  it('returns temperatures and memory errors', async () => {
    put('class/hwmon/hwmon0/name', 'coretemp');
    put('class/hwmon/hwmon0/temp1_input', '61500');
    put('class/hwmon/hwmon0/temp1_crit', '100000');
    put('class/hwmon/hwmon0/temp1_label', 'Package id 0');
    put('class/hwmon/hwmon0/temp2_input', '58000');
    put('class/hwmon/hwmon0/temp2_crit', '65261850');
    put('devices/system/edac/mc/mc0/ce_count', '12');
    put('devices/system/edac/mc/mc0/ue_count', '0');
    put('devices/system/edac/mc/mc0/dimm1/dimm_label', 'CPU_SrcID#0_MC#0_Chan#1_DIMM#0');
    put('devices/system/edac/mc/mc0/dimm1/dimm_ce_count', '12');
    put('devices/system/edac/mc/mc0/dimm0/dimm_ce_count', '0');
    const read = await readHardware({ sys: root, proc: root });
    expect(read.temperatures.found).toEqual([
      { sensor: 'coretemp Package id 0', celsius: 61.5, criticalCelsius: 100 },
      { sensor: 'coretemp temp2', celsius: 58, criticalCelsius: null },
    ]);
    const modules = [{ label: 'CPU_SrcID#0_MC#0_Chan#1_DIMM#0', corrected: 12, uncorrected: 0 }];
    expect(read.memory.found).toEqual([{ name: 'mc0', corrected: 12, uncorrected: 0, modules }]);
  });
});

describe('a hardware reading that the host agent takes in the background', () => {
  it('is offered for reporting until it has been delivered, and is taken again when its interval has passed', async () => {
    let now = 0;
    let reads = 0;
    const done = Promise.withResolvers<void>();
    const reader = new BackgroundReader({
      read: async () => {
        reads += 1;
        done.resolve();
        return { reads };
      },
      everyMs: 1000,
      nowMs: () => now,
      log: () => {},
    });
    expect(reader.news).toBeNull();
    await done.promise;
    await Promise.resolve();
    const first = reader.news;
    expect([first, reader.news]).toEqual([{ reads: 1 }, { reads: 1 }]);
    reader.given(first);
    expect([reader.news, reads]).toEqual([null, 1]);
    now = 1000;
    expect([reader.news, reads]).toEqual([null, 2]);
  });
});

it.each([
  ['sda/device', 'platform/host0/session1/target0:0:0/0:0:0:1', true],
  ['sda/device', 'pci0000:00/host5/rport-5:0-0/target5:0:0/5:0:0:0', true],
  ['nvme0n1/device/nvme0', 'virtual/nvme-fabrics/ctl/nvme0', true],
  ['nvme0n1/device/nvme0', 'pci0000:00/nvme/nvme0', undefined],
  ['sda/device', 'pci0000:00/host0/port-0:0/end_device-0:0/target0:0:0/0:0:0:0', undefined],
])('the drive %s at %s is external only if it is attached over a network', async (link, target, isExternal) => {
  const sys = mkdtempSync(join(tmpdir(), 'synod-sys-'));
  onTestFinished(() => rmSync(sys, { recursive: true }));
  for (const path of [target, dirname(`block/${link}`)]) mkdirSync(join(sys, path), { recursive: true });
  symlinkSync(join(sys, target), join(sys, 'block', link));
  const { found } = await readDrives({
    run: () => Promise.resolve(capture('smart-nvme.json')),
    disks: () => listDisks(sys),
    controllers: () => Promise.resolve([]),
    nowMs: () => 0,
  });
  expect(found.map((drive) => drive.isExternal)).toEqual([isExternal]);
});

it("each of HPE's controller families is queried with its own smartctl device type", () => {
  const models = ['MR416i-p Gen11', 'LOGICAL VOLUME', 'NS204i-u Gen11 Boot Controller'];
  expect(models.map((model) => smartctlTypesFor('HPE', model)[0])).toEqual(['megaraid,0', 'cciss,0', undefined]);
});

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Drive } from '../contract/host/hardware.ts';
import { parseSmartctlDrive } from '../formats/smartctl.ts';
import { driveBaselineOf, driveIdentityOf, judgeDrive, driveName } from './drive-verdict.ts';

const T = 1_700_000_000_000;

describe('in the health rating from SMART data, a drive', () => {
  const names: Readonly<Record<string, string>> = {
    'ata-5': 'Reallocated_Sector_Ct',
    'ata-197': 'Current_Pending_Sector',
    'ata-199': 'UDMA_CRC_Error_Count',
  };
  const drive = (values: Readonly<Record<string, number>>, change: Partial<Drive> = {}): Drive => ({
    device: '/dev/sda',
    type: 'sat',
    protocol: 'ATA',
    model: 'ST3200820AS',
    serial: 'S1',
    capacityBytes: null,
    powerOnHours: 100,
    celsius: 35,
    isFlash: false,
    passed: true,
    attributes: Object.entries(values).map(([key, value]) => ({
      key,
      name: names[key] ?? key,
      value,
      normalised: 100,
      threshold: 0,
      isPrefail: null,
    })),
    unknown: null,
    ...change,
  });
  const baseline = (values: Readonly<Record<string, number>>) => ({ atUnixMs: T, values });
  const levelOf = (judged: ReturnType<typeof judgeDrive>) => [judged.drive.level, judged.reasons.length];

  it('is ok without warning signs, whatever raw values its uninformative attributes have', () => {
    expect(levelOf(judgeDrive(drive({ 'ata-1': 124_179_459, 'ata-5': 0, 'ata-199': 7 }), null))).toEqual(['ok', 0]);
  });

  it('gets a warning for old defects, and is bad once their number rises', () => {
    const [old, more] = [drive({ 'ata-5': 8 }), drive({ 'ata-5': 9 })];
    expect(judgeDrive(old, baseline({ 'ata-5': 8 })).reasons).toMatchObject([
      {
        level: 'warn',
        subject: 'drive /dev/sda, ST3200820AS',
        text: '8 reallocated sectors, no more than when it was first seen.',
      },
    ]);
    const worse = judgeDrive(more, baseline({ 'ata-5': 8 }));
    expect(levelOf(worse)).toEqual(['bad', 1]);
    expect(worse.drive.changes).toMatchObject([{ was: 8, now: 9, sinceUnixMs: T, level: 'bad' }]);
    expect(worse.reasons[0]?.text).toContain('replacing bad sectors');
  });

  it('with rising CRC errors, which indicate a bad cable, gets only a warning', () => {
    expect(levelOf(judgeDrive(drive({ 'ata-199': 12 }), baseline({ 'ata-199': 3 })))).toEqual(['warn', 1]);
  });

  it('is judged by its own SMART status, warnings, thresholds, wear and temperature', () => {
    expect(levelOf(judgeDrive(drive({}, { passed: false }), null))).toEqual(['bad', 1]);
    const warned = judgeDrive(drive({ 'nvme-critical-warning': 0b1001 }), null);
    expect(warned.reasons.map(({ text }) => text)).toEqual([
      'The drive warns: spare cells are running out.',
      'The drive warns: it has become read-only.',
    ]);
    const limit = drive(
      {},
      {
        attributes: [{ key: 'ata-3', name: 'Spin_Up_Time', value: 0, normalised: 20, threshold: 21, isPrefail: true }],
      },
    );
    expect(levelOf(judgeDrive(limit, null))).toEqual(['bad', 1]);
    expect(levelOf(judgeDrive(drive({ 'nvme-percentage-used': 85 }), null))).toEqual(['warn', 1]);
    expect(levelOf(judgeDrive(drive({}, { celsius: 72 }), null))).toEqual(['bad', 1]);
  });

  it('gets advice other than replacement if the problem is not the drive itself', () => {
    const atLimit = (key: string, name: string, isPrefail: boolean | null = null) =>
      drive({}, { attributes: [{ key, name, value: 56, normalised: 44, threshold: 45, isPrefail }] });
    const cases = [
      [drive({ 'nvme-critical-warning': 0b10 }, { passed: false, celsius: 84 }), /fans/],
      [drive({ 'scsi-exception': 0x0b01 }, { passed: false }), /fans/],
      [atLimit('ata-190', 'Airflow_Temperature_Cel'), /fans/],
      [atLimit('ata-190', 'Airflow_Temperature_Cel', false), /fans/],
      [atLimit('ata-199', 'UDMA_CRC_Error_Count'), /cable/],
      [atLimit('ata-9', 'Power_On_Hours'), /Plan a replacement/],
    ] as const;
    for (const [sound, nextStep] of cases) {
      const { reasons } = judgeDrive(sound, null);
      expect(reasons.length).toBeGreaterThan(0);
      for (const reason of reasons) expect(reason.nextStep).toMatch(nextStep);
    }
    const both = judgeDrive(drive({ 'nvme-critical-warning': 0b110 }, { passed: false }), null);
    expect(both.reasons.map((reason) => /Replace/.test(reason.nextStep))).toEqual([true, false, true]);
    const failing = judgeDrive(drive({ 'scsi-exception': 0x5d00 }, { passed: false }), null);
    expect(failing.reasons[0]?.nextStep).toMatch(/Replace/);
  });

  it('is not to be replaced for heat, age, or a block that a spare one has replaced', () => {
    const written = (name: string) =>
      parseSmartctlDrive(readFileSync(new URL(`../../../test/fixtures/hardware/${name}`, import.meta.url), 'utf8'), {
        device: '/dev/sda',
        type: 'auto',
      });
    const hot = judgeDrive(written('smart-seagate-packed.json'), null);
    expect(hot.reasons.map(({ text }) => text.split(' ')[0])).toEqual(['Airflow_Temperature_Cel', 'Pressure_Limit']);
    const crucial = written('smart-crucial.json');
    expect(judgeDrive(crucial, null).reasons).toEqual([]);
    const risen = judgeDrive(crucial, baseline({ 'ata-5': 0, 'ata-197': 0 }));
    expect(risen.reasons).toMatchObject([{ level: 'warn', text: expect.stringContaining('spare') }]);
    for (const { nextStep } of [...hot.reasons, ...risen.reasons]) expect(nextStep).not.toMatch(/Replace/);
    const worn = judgeDrive(written('smart-sas-ssd-7.3.json'), null);
    expect(worn.reasons.map(({ text }) => text)).toContain('87 % of its rated write endurance is used up.');
  });

  it('is unknown, not ok, when none of its data can be read', () => {
    expect(judgeDrive(drive({}, { passed: null, unknown: 'it sleeps' }), null)).toMatchObject({
      drive: { level: 'unknown', changes: [] },
      reasons: [],
    });
  });

  /** The level of the drive, which that of each reason must equal. */
  const levelIn = ({ drive: { level }, reasons }: ReturnType<typeof judgeDrive>) =>
    reasons.every((reason) => reason.level === level) ? level : 'mixed';

  it.each([
    ['nvme-percentage-used', [79, 80, 99, 100]],
    ['scsi-percentage-used', [79, 80, 99, 100]],
    ['celsius', [59, 60, 69, 70]],
  ])('gets a warning, and then is bad, as its %s rises', (key, values) => {
    const at = (value: number) => (key === 'celsius' ? drive({}, { celsius: value }) : drive({ [key]: value }));
    expect(values.map((value) => levelIn(judgeDrive(at(value), null)))).toEqual(['ok', 'warn', 'warn', 'bad']);
  });

  it.each([
    ['ata-5', 'Reallocated_Sector_Ct', 'warn', 'bad'],
    ['ata-5', 'Reallocate_NAND_Blk_Cnt', 'ok', 'warn'],
    ['ata-5', 'Something_Else', 'ok', 'ok'],
    ['ata-10', 'Spin_Retry_Count', 'warn', 'bad'],
    ['ata-184', 'End-to-End_Error', 'warn', 'bad'],
    ['ata-187', 'Reported_Uncorrect', 'warn', 'bad'],
    ['ata-197', 'Current_Pending_Sector', 'warn', 'bad'],
    ['ata-198', 'Offline_Uncorrectable', 'warn', 'bad'],
    ['ata-199', 'UDMA_CRC_Error_Count', 'ok', 'warn'],
    ['nvme-media-errors', '', 'warn', 'bad'],
    ['nvme-unsafe-shutdowns', '', 'ok', 'warn'],
    ['scsi-grown-defects', '', 'warn', 'bad'],
    ['scsi-read-uncorrected', '', 'warn', 'bad'],
    ['scsi-write-uncorrected', '', 'warn', 'bad'],
  ])('with a count of %s %s is %s, and %s when that rises', (key, name, standing, rising) => {
    const attributes = [{ key, name, value: 2, normalised: null, threshold: null, isPrefail: null }];
    const levelSince = (was: number) => levelIn(judgeDrive(drive({}, { attributes }), baseline({ [key]: was })));
    expect([levelSince(2), levelSince(1), levelSince(3)]).toEqual([standing, rising, standing]);
  });

  it('gets a list of the counters that changed since its baseline reading, and advice that depends on how bad a rise is', () => {
    const now = drive({ 'ata-1': 9, 'ata-5': 2, 'ata-197': 0, 'ata-199': 2, 'nvme-media-errors': 0 });
    const judged = judgeDrive(now, baseline({ 'ata-1': 1, 'ata-5': 1, 'ata-197': 4, 'ata-199': 1 }));
    expect(judged.drive.changes.map(({ key, level }) => `${key} ${level}`)).toEqual([
      'ata-5 bad',
      'ata-197 ok',
      'ata-199 warn',
    ]);
    expect(judged.reasons.map(({ nextStep }) => nextStep.split(' ')[0])).toEqual(['Replace', 'Monitor']);
    expect(judged.drive.level).toBe('bad');
    expect(judged.reasons[0]?.text).toMatch(/^reallocated sectors: 1 → 2\. /);
    expect(driveBaselineOf(drive({ 'ata-5': 2 }), T)).toEqual(baseline({ 'ata-5': 2 }));
  });

  it('is bad for each of its own critical warnings, but not for another attribute with the same value', () => {
    for (const bit of [0, 2, 3, 4, 5])
      expect(judgeDrive(drive({ 'nvme-critical-warning': 1 << bit }), null).reasons).toMatchObject([
        { level: 'bad', nextStep: expect.stringMatching(/^Replace/) },
      ]);
    expect(levelIn(judgeDrive(drive({ 'scsi-exception': 0x0b01 }), null))).toBe('bad');
    expect(levelIn(judgeDrive(drive({ 'ata-9': 0x0b01 }), null))).toBe('ok');
  });

  it('is ok with reallocated sectors if it is a flash drive', () => {
    expect(levelOf(judgeDrive(drive({ 'ata-5': 8 }, { isFlash: true }), null))).toEqual(['ok', 0]);
  });

  it.each([
    ['at it', 'ata-3', [21, 21, true], 'bad'],
    ['above it', 'ata-3', [22, 21, true], 'ok'],
    ['that is 0', 'ata-3', [0, 0, true], 'ok'],
    ['without a value', 'ata-3', [null, 21, true], 'ok'],
    ['that is missing', 'ata-3', [0, null, true], 'ok'],
    ['for old age', 'ata-3', [21, 21, false], 'warn'],
    ['for heat', 'ata-194', [21, 21, true], 'warn'],
    ['for the cable', 'ata-199', [21, 21, true], 'warn'],
    ['for starts', 'ata-4', [21, 21, true], 'warn'],
    ['for retractions', 'ata-192', [21, 21, true], 'warn'],
    ['for load cycles', 'ata-193', [21, 21, true], 'warn'],
    ['for power cycles', 'ata-12', [21, 21, true], 'warn'],
  ] as const)("is judged by a vendor's threshold: %s", (...[, key, [normalised, threshold, isPrefail], level]) => {
    const attributes = [{ key, name: 'Some_Name', value: 0, normalised, threshold, isPrefail }];
    expect(levelIn(judgeDrive(drive({}, { attributes }), null))).toBe(level);
  });

  it('is identified by its serial number, or else by its device and type', () => {
    const behindController = drive({}, { type: 'megaraid,1', model: null, serial: null });
    expect([driveIdentityOf(drive({})), driveIdentityOf(behindController)]).toEqual(['S1', '/dev/sda megaraid,1']);
    expect(driveName(behindController)).toBe('drive /dev/sda (megaraid,1)');
  });
});

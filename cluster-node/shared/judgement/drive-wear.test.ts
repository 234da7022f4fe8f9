import { expect, it } from 'vitest';
import { parseSmartctlDrive } from '../formats/smartctl.ts';
import { driveLifeUsedPercent } from './drive-wear.ts';

const usedBy = (answer: object) =>
  driveLifeUsedPercent(
    parseSmartctlDrive(JSON.stringify({ smartctl: {}, ...answer }), { device: '/dev/sda', type: 'sat' }),
  );

it.for([
  [233, 'Media_Wearout_Indicator', 15, 0, 85],
  [233, 'Media_Wearout_Indicator', 0, 4711, null],
  [230, 'Media_Wearout_Indicator', 1, 0, null],
  [177, 'Wear_Leveling_Count', 81, 278, 19],
  [202, 'Percent_Lifetime_Remain', 2, 98, 98],
  [202, 'Percent_Lifetime_Used', 10, 90, 90],
  [231, 'SSD_Life_Left', 100, 74, 26],
  [231, 'SSD_Life_Left', 100, 1, 0],
  [169, 'Remaining_Lifetime_Perc', 0, 0, 99],
  [241, 'Lifetime_Writes_GiB', 1, 90, null],
] as const)('SMART attribute %i %s at %i, raw %i, means a wear of %s', ([id, name, value, raw, used]) => {
  expect(usedBy({ ata_smart_attributes: { table: [{ id, name, value, raw: { value: raw } }] } })).toBe(used);
});

it("drive wear is taken from the standard statistic rather than the vendor's attribute", () => {
  const table = [{ id: 231, name: 'SSD_Life_Left', value: 50, raw: { value: 50 } }];
  const pages = [{ number: 7, table: [{ offset: 8, value: 104 }] }];
  expect(usedBy({ ata_smart_attributes: { table }, ata_device_statistics: { pages } })).toBe(104);
});

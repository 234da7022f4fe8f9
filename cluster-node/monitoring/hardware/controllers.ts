/**
 * RAID controllers, which show their volume as a disk and hide the drives: smartctl finds those only under the controller's own type, and
 * with some controllers under another device (smartctl(8), --device).
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readKernelFile } from '../metrics/kernel-files.ts';

/** A device that may have drives behind a RAID controller. Each list of smartctl types is tried until drives stop answering. */
export interface RaidControllerTarget {
  readonly device: string;
  readonly types: readonly (readonly string[])[];
}

const upTo = (last: number, make: (n: number) => string) => Array.from({ length: last + 1 }, (_, n) => make(n));

/**
 * The smartctl types to try for a disk that hides its drives, chosen by the vendor and model that the kernel reports.
 */
export function smartctlTypesFor(vendor: string, model: string): readonly string[] {
  const named = `${vendor} ${model}`;
  // This NVMe boot device has no pass-through to its drives.
  if (/\bns\d{3}i\b/i.test(named)) return [];
  if (/megaraid|\bmr\d{3}[ie]\b|perc|lsi|avago|broadcom|\bsmc\b|serveraid/i.test(named))
    return upTo(31, (n) => `megaraid,${n}`);
  if (/^hpe?\b|logical volume/i.test(named)) return upTo(63, (n) => `cciss,${n}`);
  if (/adaptec|\basr\d*\b/i.test(named)) return upTo(15, (n) => `aacraid,0,0,${n}`);
  return ['sat', 'scsi'];
}

/** Whether the disk is a volume of a controller that is queried through a device of its own. */
export function isBehindRaidController({
  vendor,
  model,
}: {
  readonly vendor: string;
  readonly model: string;
}): boolean {
  return /3ware|amcc|areca/i.test(`${vendor} ${model}`);
}

/** Device name of a 3ware controller, by its driver. */
const threeWare: Readonly<Record<string, string>> = { '3w-xxxx': 'twe', '3w-9xxx': 'twa', '3w-sas': 'twl' };
/** SCSI type of the device that Areca's controllers show beside their volumes (SPC: "processor"). */
const PROCESSOR = '3';

/**
 * Finds the controllers that are queried through a device of their own: 3ware through its driver's device, Areca
 * through the controller's generic SCSI device.
 */
export async function findRaidControllers(sys: string): Promise<RaidControllerTarget[]> {
  const hosts = await inOrder(join(sys, 'class/scsi_host'));
  const drivers = await Promise.all(
    hosts.map((host) => readKernelFile(join(sys, 'class/scsi_host', host, 'proc_name'))),
  );
  const ofThreeWare = drivers.flatMap((driver, at) => {
    const device = threeWare[driver];
    const before = drivers.slice(0, at).filter((one) => one === driver).length;
    return device === undefined ? [] : [{ device: `/dev/${device}${before}`, types: [upTo(31, (n) => `3ware,${n}`)] }];
  });
  const generics = await inOrder(join(sys, 'class/scsi_generic'));
  const ofAreca = await Promise.all(
    generics.map(async (name): Promise<RaidControllerTarget[]> => {
      const device = join(sys, 'class/scsi_generic', name, 'device');
      const [type, vendor] = await Promise.all([
        readKernelFile(join(device, 'type')),
        readKernelFile(join(device, 'vendor')),
      ]);
      if (type !== PROCESSOR || !/areca/i.test(vendor)) return [];
      const inEnclosure = (enclosure: number) => upTo(23, (n) => `areca,${n + 1}/${enclosure}`);
      return [{ device: `/dev/${name}`, types: [upTo(23, (n) => `areca,${n + 1}`), ...[1, 2, 3, 4].map(inEnclosure)] }];
    }),
  );
  return [...ofThreeWare, ...ofAreca.flat()];
}

/** "host2" before "host10". */
async function inOrder(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => []);
  return names.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Reads sensors, memory errors and RAID arrays from /sys and /proc. Anything missing is reported as missing. */
import { join } from 'node:path';
import type { HardwareReadings } from '../../shared/contract/host/hardware.ts';
import {
  mapSequentially,
  KERNEL_ROOTS,
  type KernelRoots,
  listKernelFolder,
  readKernelFile,
} from '../metrics/kernel-files.ts';
import { readRaids } from './mdstat.ts';

const MAX_SENSORS = 64;

export async function readHardware(roots: Pick<KernelRoots, 'sys' | 'proc'> = KERNEL_ROOTS): Promise<HardwareReadings> {
  const [sensors, counters] = await Promise.all([readSensors(roots), readHardwareCounters(roots)]);
  return { ...sensors, ...counters };
}

/** Asks devices, which may be slow. It reads one file at a time, so a sensor that hangs holds one thread of the pool. */
export async function readSensors(
  roots: Pick<KernelRoots, 'sys' | 'proc'> = KERNEL_ROOTS,
): Promise<Pick<HardwareReadings, 'temperatures'>> {
  const temperatures = await readTemperatures(roots.sys);
  return {
    temperatures: {
      found: temperatures,
      unknown: temperatures.length === 0 ? 'the kernel shows no temperature sensor (a virtual machine has none)' : null,
    },
  };
}

/** Asks only the kernel. */
export async function readHardwareCounters(
  roots: Pick<KernelRoots, 'sys' | 'proc'> = KERNEL_ROOTS,
): Promise<Pick<HardwareReadings, 'memory' | 'raids'>> {
  const [memory, raids] = await Promise.all([readMemory(roots.sys), readRaids(roots)]);
  return {
    memory: {
      found: memory,
      unknown:
        memory.length === 0 ? 'the kernel does not track memory errors (no ECC memory, or no EDAC driver)' : null,
    },
    raids: {
      found: raids ?? [],
      unknown: raids === null ? 'the kernel has no software RAID (md is not loaded)' : null,
    },
  };
}

/** Documentation/hwmon/sysfs-interface.rst: millidegrees; a sensor without a label is named after its file. */
async function readTemperatures(sys: string): Promise<HardwareReadings['temperatures']['found']> {
  const chips = listKernelFolder(join(sys, 'class/hwmon'));
  const ofChips = await mapSequentially(chips, (chip) => temperaturesOf(join(sys, 'class/hwmon', chip)));
  const found = ofChips.flat();
  if (found.length > 0) return found.slice(0, MAX_SENSORS);
  // Boards without hwmon chips may have thermal zones.
  const zones = listKernelFolder(join(sys, 'class/thermal')).filter((name) => name.startsWith('thermal_zone'));
  const ofZones = await mapSequentially(zones, (zone) => temperatureOfZone(join(sys, 'class/thermal', zone)));
  return ofZones.flat().slice(0, MAX_SENSORS);
}

async function temperaturesOf(chip: string): Promise<HardwareReadings['temperatures']['found']> {
  const chipName = (await text(join(chip, 'name'))) ?? 'sensor';
  const inputs = listKernelFolder(chip).filter((name) => /^temp\d+_input$/.test(name));
  const read = await mapSequentially(inputs, async (input) => {
    const prefix = input.slice(0, -'_input'.length);
    const celsius = await milli(join(chip, input));
    const critical = await milli(join(chip, `${prefix}_crit`));
    const label = await text(join(chip, `${prefix}_label`));
    return celsius === null
      ? []
      : [{ sensor: `${chipName} ${label ?? prefix}`, celsius, criticalCelsius: sane(critical) }];
  });
  return read.flat();
}

async function temperatureOfZone(zone: string): Promise<HardwareReadings['temperatures']['found']> {
  const [type, celsius] = await Promise.all([text(join(zone, 'type')), milli(join(zone, 'temp'))]);
  return celsius === null ? [] : [{ sensor: type ?? 'thermal zone', celsius, criticalCelsius: null }];
}

/** Chips without a limit report zero or several thousand degrees. */
function sane(celsius: number | null): number | null {
  return celsius !== null && celsius > 0 && celsius < 200 ? celsius : null;
}

/** Documentation/admin-guide/RAS: counters since boot, of each controller and each module. */
async function readMemory(sys: string): Promise<HardwareReadings['memory']['found']> {
  const base = join(sys, 'devices/system/edac/mc');
  const controllers = listKernelFolder(base).filter((name) => /^mc\d+$/.test(name));
  const read = await Promise.all(
    controllers.map(async (name) => {
      const folder = join(base, name);
      const [corrected, uncorrected] = await Promise.all([
        whole(join(folder, 'ce_count')),
        whole(join(folder, 'ue_count')),
      ]);
      if (corrected === null || uncorrected === null) return [];
      return [{ name, corrected, uncorrected, modules: await modulesOf(folder) }];
    }),
  );
  return read.flat();
}

async function modulesOf(controller: string) {
  const modules = listKernelFolder(controller).filter((name) => /^(dimm|rank)\d+$/.test(name));
  const read = await Promise.all(
    modules.map(async (name) => {
      const folder = join(controller, name);
      const [label, corrected, uncorrected] = await Promise.all([
        text(join(folder, 'dimm_label')),
        whole(join(folder, 'dimm_ce_count')),
        whole(join(folder, 'dimm_ue_count')),
      ]);
      const isSick = (corrected ?? 0) + (uncorrected ?? 0) > 0;
      return isSick ? [{ label: label || name, corrected: corrected ?? 0, uncorrected: uncorrected ?? 0 }] : [];
    }),
  );
  return read.flat();
}

/** null: not there, or it cannot be read now (a sensor may answer EAGAIN). */
function text(path: string): Promise<string | null> {
  return readKernelFile(path).then((found) => found || null);
}

async function whole(path: string): Promise<number | null> {
  const found = await text(path);
  return found !== null && /^\d+$/.test(found) ? Number(found) : null;
}

async function milli(path: string): Promise<number | null> {
  const found = await text(path);
  return found !== null && /^-?\d+$/.test(found) ? Number(found) / 1000 : null;
}

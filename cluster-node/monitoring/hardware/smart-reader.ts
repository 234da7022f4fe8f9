/**
 * Queries each drive of the host once with smartctl, and finds drives behind RAID controllers by trying the matching
 * types. Sleeping drives are not woken. Each query has a timeout, and so does the whole run.
 */
import { execFile } from 'node:child_process';
import { access, readdir, realpath } from 'node:fs/promises';
import type { Drive, Drives } from '../../shared/contract/host/hardware.ts';
import {
  type DriveAddress,
  isRaidVolume,
  parseSmartctlDrive,
  parseSmartctlScan,
  smartctlArguments,
} from '../../shared/formats/smartctl.ts';
import { readKernelFile } from '../metrics/kernel-files.ts';
import {
  type RaidControllerTarget,
  findRaidControllers,
  isBehindRaidController,
  smartctlTypesFor,
} from './controllers.ts';

const QUESTION_MS = 10_000;
const ALL_MS = 90_000;
const MAX_DRIVES = 64;
/** A controller's drive numbers may have gaps; stop after this many empty ones in a row. */
const EMPTY_IN_A_ROW = 4;
const MAX_OUTPUT_BYTES = 1 << 20;
/** Matches the path in /sys of a device behind iSCSI, Fibre Channel, NVMe over Fabrics or USB. */
const EXTERNAL_PATH = /\/(session\d+|rport-[\d:-]+|nvme-fabrics|usb\d+)\//;

export const NO_SMARTCTL_MESSAGE = 'smartctl is not installed on the host (package smartmontools)';

/** Standard output of smartctl with these arguments, whatever its exit code; null: there is no smartctl. */
export type RunSmartctl = (args: readonly string[]) => Promise<string | null>;

interface Disk {
  readonly name: string;
  readonly vendor: string;
  readonly model: string;
  readonly isExternal?: boolean;
}

export interface SmartReaderDeps {
  readonly run: RunSmartctl;
  /** Disks as the kernel lists them: name, vendor, model. */
  readonly disks: () => Promise<readonly Disk[]>;
  readonly controllers: () => Promise<readonly RaidControllerTarget[]>;
  readonly nowMs: () => number;
}

export const systemSmartDeps: SmartReaderDeps = {
  run: runSmartctl,
  disks: () => listDisks('/sys'),
  controllers: () => findRaidControllers('/sys'),
  nowMs: () => performance.now(),
};

export async function readDrives(deps: SmartReaderDeps = systemSmartDeps): Promise<Drives> {
  const endMs = deps.nowMs() + ALL_MS;
  const scan = await deps.run(['--json', '--scan-open']);
  if (scan === null) return { found: [], unknown: NO_SMARTCTL_MESSAGE };
  const found: Drive[] = [];
  const isOver = () => found.length >= MAX_DRIVES || deps.nowMs() >= endMs;
  const [disks, controllers] = await Promise.all([deps.disks(), deps.controllers()]);
  // Volumes of these controllers report nothing; their drives are queried through the controller.
  const elsewhere = new Set(disks.filter(isBehindRaidController).map(({ name }) => `/dev/${name}`));
  const scanned = parseSmartctlScan(scan).filter(({ device }) => !elsewhere.has(device));
  for (const address of scanned) {
    if (isOver()) break;
    const drive = await ask(deps, address);
    found.push(...(isRaidVolume(drive) ? await drivesOfVolume(deps, { volume: drive, scanned }, isOver) : [drive]));
  }
  for (const { device, types } of controllers)
    for (const numbered of types) found.push(...(await askBehind(deps, { device, types: numbered }, isOver)));
  const known = new Set(scanned.map(({ device }) => device));
  const hasNumbered = scanned.some(({ type }) => /,\d/.test(type));
  for (const disk of disks) {
    const device = `/dev/${disk.name}`;
    // A scanned controller has already listed its drives; its volume is not a drive.
    const isShown = known.has(device) || known.has(controllerOf(device)) || (isVolume(disk) && hasNumbered);
    if (!isShown && !elsewhere.has(device) && !isOver()) found.push(...(await askHidden(deps, disk, isOver)));
  }
  const external = new Set(
    disks.filter(({ isExternal }) => isExternal).map(({ name }) => controllerOf(`/dev/${name}`)),
  );
  const drives = onceEach(found).map((drive) =>
    external.has(controllerOf(drive.device)) ? { ...drive, isExternal: true } : drive,
  );
  const late = deps.nowMs() >= endMs ? 'not all drives responded in time' : null;
  return {
    found: drives,
    unknown: late ?? (drives.length === 0 ? 'no drive was found that smartctl can query' : null),
  };
}

/** "/dev/nvme0" of "/dev/nvme0n1": smartctl finds the controller, and the kernel's disk is a namespace of it. */
function controllerOf(device: string): string {
  return device.replace(/^(\/dev\/nvme\d+)n\d+$/, '$1');
}

/** A drive that is reached by two paths has two names. */
function onceEach(drives: readonly Drive[]): Drive[] {
  const isSame = (one: Drive, other: Drive) =>
    one.serial !== null && one.serial === other.serial && one.model === other.model;
  return drives.filter((drive, at) => !drives.slice(0, at).some((before) => isSame(before, drive)));
}

async function ask({ run }: SmartReaderDeps, address: DriveAddress): Promise<Drive> {
  const type = address.type === 'auto' ? [] : ['--device', address.type];
  return parseSmartctlDrive((await run([...smartctlArguments, ...type, address.device])) ?? '', address);
}

/** The volume itself is listed only if it fails, or if none of its drives can be seen. */
async function drivesOfVolume(
  deps: SmartReaderDeps,
  { volume, scanned }: { volume: Drive; scanned: readonly DriveAddress[] },
  isOver: () => boolean,
): Promise<Drive[]> {
  const types = smartctlTypesFor('', volume.model ?? '').filter((type) => type.includes(','));
  const areScanned = scanned.some(({ type }) => types.includes(type.replace('sat+', '')));
  const behind = areScanned ? [] : await askBehind(deps, { device: volume.device, types }, isOver);
  return volume.passed !== false && (areScanned || behind.length > 0) ? behind : [volume, ...behind];
}

/** Queries a disk that smartctl's scan missed: directly first, then with the controller types that may be behind it. */
async function askHidden(deps: SmartReaderDeps, disk: Disk, isOver: () => boolean): Promise<Drive[]> {
  const device = `/dev/${disk.name}`;
  const plain = await ask(deps, { device, type: 'auto' });
  if (plain.unknown === null || plain.obstacle !== undefined) return [plain];
  const behind = await askBehind(deps, { device, types: smartctlTypesFor(disk.vendor, disk.model) }, isOver);
  return behind.length > 0 ? behind : [plain];
}

async function askBehind(
  deps: SmartReaderDeps,
  { device, types }: { readonly device: string; readonly types: readonly string[] },
  isOver: () => boolean,
): Promise<Drive[]> {
  const behind: Drive[] = [];
  let empty = 0;
  for (const type of types) {
    if (empty >= EMPTY_IN_A_ROW || isOver()) break;
    const drive = await ask(deps, { device, type });
    const isThere = drive.unknown === null || drive.obstacle === 'asleep';
    if (isThere) behind.push(drive);
    empty = isThere ? 0 : empty + 1;
    if (behind.length > 0 && !type.includes(',')) break;
  }
  return behind;
}

function isVolume({ vendor, model }: Disk): boolean {
  return smartctlTypesFor(vendor, model).some((type) => type.includes(','));
}

/** smartctl is not on the PATH of ordinary logins. */
function searchPath(): string {
  return [process.env['PATH'], '/usr/local/sbin:/usr/sbin:/sbin'].filter(Boolean).join(':');
}

export async function hasSmartctl(): Promise<boolean> {
  const folders = searchPath().split(':');
  const tries = await Promise.allSettled(folders.map((folder) => access(`${folder}/smartctl`)));
  return tries.some(({ status }) => status === 'fulfilled');
}

function runSmartctl(args: readonly string[]): Promise<string | null> {
  const env = { ...process.env, LC_ALL: 'C.UTF-8', PATH: searchPath() };
  const options = { timeout: QUESTION_MS, killSignal: 'SIGKILL', maxBuffer: MAX_OUTPUT_BYTES, env } as const;
  return new Promise((resolve) => {
    execFile('smartctl', [...args], options, (error, stdout) => {
      resolve(error && (error as NodeJS.ErrnoException).code === 'ENOENT' ? null : stdout);
    });
  });
}

/**
 * Whole disks backed by a device, virtual ones included. Excludes loop devices, arrays, RAM disks and individual NVMe
 * paths.
 */
export async function listDisks(sys: string): Promise<Disk[]> {
  const names = await readdir(`${sys}/block`).catch(() => []);
  const disks = names.filter((name) => /^(sd|hd|vd|xvd|nvme\d+n)/.test(name));
  return Promise.all(
    disks.map(async (name) => ({
      name,
      vendor: await readKernelFile(`${sys}/block/${name}/device/vendor`),
      model: await readKernelFile(`${sys}/block/${name}/device/model`),
      ...((await isExternalDevice(`${sys}/block/${name}/device`)) && { isExternal: true }),
    })),
  );
}

async function isExternalDevice(device: string): Promise<boolean> {
  // With native NVMe multipath, the device is a subsystem that links to its controllers.
  const controller = (await readdir(device).catch(() => [])).find((name) => /^nvme\d+$/.test(name)) ?? '';
  return EXTERNAL_PATH.test(await realpath(`${device}/${controller}`).catch(() => ''));
}

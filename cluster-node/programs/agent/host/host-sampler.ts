/**
 * Figures of the host. Files under /proc are read directly: the kernel answers them from memory. Anything that touches
 * a disk goes through the thread pool with a deadline, one such job at a time. Where there is no /proc every figure is
 * unknown.
 */
import { existsSync } from 'node:fs';
import { realpath, statfs } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { readDevices, readSavedDevices } from '../../../monitoring/hardware/devices/read-devices.ts';
import { createStorageToolRunner } from '../../../monitoring/hardware/devices/storage-tools.ts';
import { mergeDeviceHistory } from '../../../monitoring/hardware/devices/device-history.ts';
import { readHardware } from '../../../monitoring/hardware/hardware.ts';
import { readDrives } from '../../../monitoring/hardware/smart-reader.ts';
import { mapSequentially, KERNEL_ROOTS } from '../../../monitoring/metrics/kernel-files.ts';
import { countersOfMount, devicesOfMount } from '../../../monitoring/metrics/mount-devices.ts';
import * as proc from '../../../monitoring/metrics/proc.ts';
import * as rates from '../../../monitoring/metrics/rates.ts';
import { readMemoryInfo, readProcFile } from '../../../monitoring/metrics/read-proc.ts';
import { singleFlight, withTimeout, singleFlightByKey } from '../../../server/process/bounded.ts';
import type { DiskSample, HostSample } from '../../../shared/contract/calls/sample.ts';
import { DEVICE_POLL_INTERVAL_MS, type HostDevices } from '../../../shared/contract/host/devices.ts';
import type { Drives, HardwareReadings } from '../../../shared/contract/host/hardware.ts';
import { DRIVE_POLL_INTERVAL_MS } from '../../../shared/contract/host/host-report.ts';
import { agentTimeoutsMs } from '../limits.ts';
import type { NodeFolder } from '../node-folders.ts';
import { BackgroundReader } from './slow-reader.ts';

const HARDWARE_INTERVAL_MS = 10_000;
const MAX_DISKS = 12;

interface Reading {
  readonly atMs: number;
  readonly cpu: proc.CpuTimes | null;
  readonly interfaces: readonly proc.NetworkInterfaceBytes[];
  readonly disks: readonly proc.DiskCounters[];
}

type Space = Pick<DiskSample, 'totalBytes' | 'freeBytes' | 'inodesTotal' | 'inodesFree'>;

/** A mount to report, and whether it holds a node's data. */
interface WatchedMount {
  readonly mount: proc.Mount;
  readonly holdsData: boolean;
  readonly devices: readonly string[];
}

export class HostSampler {
  #previous: Reading | null = null;
  #folders: readonly DataFolder[] = [];
  /** What the last search for mounts had as input, and what it found. */
  #mounts: { readonly input: string; readonly watched: readonly WatchedMount[] } | null = null;
  readonly #findMounts = singleFlight(async () => {
    const [table, paths] = [readProcFile('self/mountinfo'), this.#folders.map(({ dataDir }) => dataDir)];
    // The member devices of btrfs and ZFS can change without a change in the mount table.
    const input = [table, ...paths, Math.floor(performance.now() / DEVICE_POLL_INTERVAL_MS)].join();
    if (this.#mounts?.input === input) return this.#mounts.watched;
    const watched = await findMounts(proc.parseMounts(table), paths);
    if (watched.some(({ holdsData }) => holdsData)) this.#mounts = { input, watched };
    return watched;
  });
  readonly #spaceOf = singleFlightByKey(spaceOf);
  readonly #hardware: BackgroundReader<HardwareReadings>;
  readonly #drives: BackgroundReader<Drives>;
  readonly #devices: BackgroundReader<HostDevices[]>;

  constructor(log: (message: string) => void) {
    const nowMs = () => performance.now();
    this.#hardware = new BackgroundReader({ read: () => readHardware(), everyMs: HARDWARE_INTERVAL_MS, nowMs, log });
    this.#drives = new BackgroundReader({ read: () => readDrives(), everyMs: DRIVE_POLL_INTERVAL_MS, nowMs, log });
    const readDevices = nodeDevicesReader();
    this.#devices = new BackgroundReader({
      read: () => readDevices(this.#folders),
      everyMs: DEVICE_POLL_INTERVAL_MS,
      nowMs,
      log,
    });
  }

  /** Called once the sample has been sent, so that one-time readings are not sent again. */
  given({ hardware, drives, devices }: HostSample): void {
    this.#hardware.given(hardware);
    this.#drives.given(drives);
    this.#devices.given(devices ?? null);
  }

  /** `folders`: where the nodes of this host keep their data; rates cover the time since the last call. */
  async sample(folders: readonly DataFolder[]): Promise<HostSample> {
    this.#folders = folders;
    const before = this.#previous;
    const now = takeReading();
    this.#previous = now;
    const memory = readMemoryInfo();
    const network = rates.networkRates(before?.interfaces ?? [], now.interfaces, now.atMs - (before?.atMs ?? now.atMs));
    return {
      uptimeSeconds: proc.parseUptimeSeconds(readProcFile('uptime')),
      cpuRatio: rates.cpuBusyRatio(before?.cpu ?? null, now.cpu),
      cpuCount: availableParallelism(),
      load1: proc.parseLoad1(readProcFile('loadavg')),
      memoryTotalBytes: memory.totalBytes,
      memoryAvailableBytes: memory.availableBytes,
      pressure: {
        cpu: proc.parsePressure(readProcFile('pressure/cpu')),
        memory: proc.parsePressure(readProcFile('pressure/memory')),
        io: proc.parsePressure(readProcFile('pressure/io')),
      },
      networkReceiveBytesPerSecond: network.receiveBytesPerSecond,
      networkSendBytesPerSecond: network.sendBytesPerSecond,
      disks: await this.#sampleDisks(before, now),
      hardware: this.#hardware.news,
      drives: this.#drives.news,
      devices: folders.length === 0 ? undefined : (this.#devices.news ?? undefined),
    };
  }

  async #sampleDisks(before: Reading | null, now: Reading): Promise<DiskSample[]> {
    const watched = await withTimeout(this.#findMounts(), agentTimeoutsMs.diskInSample, []);
    const elapsedMs = now.atMs - (before?.atMs ?? now.atMs);
    return Promise.all(
      watched.map(async ({ mount, holdsData, devices }) => {
        const space = await withTimeout(this.#spaceOf(mount.mountPoint), agentTimeoutsMs.diskInSample, null).catch(
          () => null,
        );
        const counters = countersOfMount(now.disks, mount, devices);
        const earlier = countersOfMount(before?.disks ?? [], mount, devices);
        return {
          mountPoint: mount.mountPoint,
          device: mount.source,
          fileSystem: mount.fileSystem,
          totalBytes: space?.totalBytes ?? null,
          freeBytes: space?.freeBytes ?? null,
          inodesTotal: space?.inodesTotal ?? null,
          inodesFree: space?.inodesFree ?? null,
          name: counters?.name ?? null,
          readOnly: proc.isReadOnlyMount(mount),
          ...rates.diskRates(earlier, counters, elapsedMs),
          holdsData,
        };
      }),
    );
  }
}

/** `freeBytes` is what an ordinary user may still write. The total leaves out root's reserve, as the percentage of `df` does. */
async function spaceOf(mountPoint: string): Promise<Space> {
  const found = await statfs(mountPoint);
  return {
    totalBytes: (found.blocks - found.bfree + found.bavail) * found.bsize,
    freeBytes: found.bavail * found.bsize,
    // btrfs and some others do not count inodes.
    inodesTotal: found.files > 0 ? found.files : null,
    inodesFree: found.files > 0 ? found.ffree : null,
  };
}

function takeReading(): Reading {
  const interfaces = proc.parseNetworkInterfaces(readProcFile('net/dev'));
  const withDevice = new Set(
    interfaces.map(({ name }) => name).filter((name) => existsSync(`/sys/class/net/${name}/device`)),
  );
  return {
    atMs: performance.now(),
    cpu: proc.parseCpuTimes(readProcFile('stat')),
    interfaces: rates.interfacesForNetworkRates(interfaces, withDevice),
    disks: proc.parseDiskCounters(readProcFile('diskstats')),
  };
}

async function findMounts(mounts: readonly proc.Mount[], dataPaths: readonly string[]): Promise<WatchedMount[]> {
  const data = new Set<proc.Mount>();
  for (const path of dataPaths) {
    // A node that never ran has no data folder yet.
    const mount = await realpath(path).then(
      (real) => proc.mountContaining(mounts, real),
      () => null,
    );
    if (mount) data.add(mount);
  }
  const root = proc.mountContaining(mounts, '/');
  const named = new Set([...(root ? [root] : []), ...data]);
  const watched = new Set([...named, ...otherDevices(mounts, named)]);
  return mapSequentially([...watched].slice(0, MAX_DISKS), async (mount) => ({
    mount,
    holdsData: data.has(mount),
    devices: await devicesOfMount(mount),
  }));
}

/**
 * Lists each device once, by its first mount point; further mounts are the same disk. Mounted images (snaps) are not
 * disks.
 */
function otherDevices(mounts: readonly proc.Mount[], named: ReadonlySet<proc.Mount>): proc.Mount[] {
  const taken = new Set([...named].map(({ deviceNumber }) => deviceNumber));
  return mounts.filter(({ source, fileSystem, deviceNumber }) => {
    const isNew = source.startsWith('/dev/') && !IMAGES.has(fileSystem) && !taken.has(deviceNumber);
    if (isNew) taken.add(deviceNumber);
    return isNew;
  });
}

const IMAGES: ReadonlySet<string> = new Set(['squashfs', 'iso9660', 'erofs', 'cramfs', 'devtmpfs']);

type DataFolder = Pick<NodeFolder, 'dataDir' | 'devicesPath'>;

/** Reads each node's devices as the node does, from its saved device list, so they are shown even while it is down. */
function nodeDevicesReader(): (folders: readonly DataFolder[]) => Promise<HostDevices[]> {
  const sources = { ...KERNEL_ROOTS, ask: createStorageToolRunner() };
  const readNotes = singleFlight((folders: readonly DataFolder[]) =>
    mapSequentially(folders, async ({ dataDir, devicesPath }) => ({
      dataDir: await realpath(dataDir).catch(() => dataDir),
      kept: await readSavedDevices(devicesPath),
    })),
  );
  return async (folders) => {
    const readAtUnixMs = Date.now();
    const ifHanging = folders.map(({ dataDir }) => ({ dataDir, kept: null }));
    return mapSequentially(
      await withTimeout(readNotes(folders), agentTimeoutsMs.answer, ifHanging),
      async ({ dataDir, kept }) =>
        mergeDeviceHistory({ ...(await readDevices(dataDir, sources)), readAtUnixMs }, kept, readAtUnixMs),
    );
  };
}

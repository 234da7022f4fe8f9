/** Follows the devices under a node's data and its host's network cards, and keeps the last reading over restarts. */
import { realpath } from 'node:fs/promises';
import type { Devices } from '../../../shared/contract/host/devices.ts';
import { networkProblems, storageProblems } from '../../../shared/judgement/device-problems.ts';
import type { HostProblem } from '../../../shared/judgement/host-problems.ts';
import type { DeviceSources } from './device-stack.ts';
import { devicesFile, readDevices, readSavedDevices } from './read-devices.ts';
import { acceptedDevices, mergeDeviceHistory } from './device-history.ts';

export interface DeviceMonitorParts {
  readonly dataDir: string;
  readonly keptPath: string;
  readonly sources: DeviceSources;
}

export class DeviceMonitor {
  /** null: not read yet. */
  devices: Devices | null = null;
  reasons: Readonly<Record<'storage' | 'network', readonly HostProblem[]>> = { storage: [], network: [] };
  readonly #parts: DeviceMonitorParts;
  readonly #file: ReturnType<typeof devicesFile>;
  #realDataDir: string | null = null;
  /** The last raw reading, not merged with the device history. */
  #reading: Devices | null = null;
  #keptText = '';

  constructor(parts: DeviceMonitorParts) {
    this.#parts = parts;
    this.#file = devicesFile(parts.keptPath);
  }

  async poll(): Promise<void> {
    const { dataDir, keptPath, sources } = this.#parts;
    if (this.#realDataDir === null) {
      // An alert must not end because the node has restarted.
      this.#know(await readSavedDevices(keptPath));
      this.#realDataDir = await realpath(dataDir);
    }
    this.#reading = await readDevices(this.#realDataDir, sources);
    this.#know(mergeDeviceHistory(this.#reading, this.devices, Date.now()));
    // Findings must not wait for a disk that may be failing. The next reading tries again.
    this.#keep().catch(() => undefined);
  }

  /** Forgets the drives, paths, legs and speeds that are gone. Rejects if that cannot be written. */
  async accept(): Promise<void> {
    this.#know(this.#reading && acceptedDevices(this.#reading));
    await this.#keep();
  }

  #know(devices: Devices | null): void {
    this.devices = devices;
    this.reasons = { storage: storageProblems(devices?.layers ?? []), network: networkProblems(devices?.cards ?? []) };
  }

  async #keep(): Promise<void> {
    // Do not write and sync the file if only `progressRatio` has changed.
    const news = JSON.stringify(this.devices).replaceAll(/(?<="progressRatio":)[^,}]+/g, '');
    if (news === this.#keptText) return;
    this.#keptText = '';
    await this.#file.write({ formatVersion: 1, devices: this.devices });
    this.#keptText = news;
  }
}

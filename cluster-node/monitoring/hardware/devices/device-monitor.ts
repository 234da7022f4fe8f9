/** Follows the devices under a node's data and its host's network cards, and keeps the last reading over restarts. */
import { realpath } from 'node:fs/promises';
import type { HostDevices } from '../../../shared/contract/host/devices.ts';
import { networkCardProblems, storageLayerProblems } from '../../../shared/judgement/device-problems.ts';
import type { HostProblem } from '../../../shared/judgement/host-problems.ts';
import type { DeviceSources } from './device-stack.ts';
import { devicesStateFile, readDevices, readSavedDevices } from './read-devices.ts';
import { acceptedDeviceBaseline, mergeDeviceHistory } from './device-history.ts';

export interface DeviceMonitorDeps {
  readonly dataDir: string;
  readonly keptPath: string;
  readonly sources: DeviceSources;
}

export class DeviceMonitor {
  /** null: not read yet. */
  devices: HostDevices | null = null;
  reasons: Readonly<Record<'storage' | 'network', readonly HostProblem[]>> = { storage: [], network: [] };
  readonly #deps: DeviceMonitorDeps;
  readonly #file: ReturnType<typeof devicesStateFile>;
  #realDataDir: string | null = null;
  /** The last raw reading, not merged with the device history. */
  #reading: HostDevices | null = null;
  #keptText = '';

  constructor(deps: DeviceMonitorDeps) {
    this.#deps = deps;
    this.#file = devicesStateFile(deps.keptPath);
  }

  async poll(): Promise<void> {
    const { dataDir, keptPath, sources } = this.#deps;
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
    this.#know(this.#reading && acceptedDeviceBaseline(this.#reading));
    await this.#keep();
  }

  #know(devices: HostDevices | null): void {
    this.devices = devices;
    this.reasons = {
      storage: storageLayerProblems(devices?.layers ?? []),
      network: networkCardProblems(devices?.cards ?? []),
    };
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

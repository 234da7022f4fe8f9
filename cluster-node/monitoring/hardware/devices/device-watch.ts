/** Follows the devices under a node's data and its host's network cards, and keeps the last reading over restarts. */
import { realpath } from 'node:fs/promises';
import type { Devices } from '../../../shared/contract/host/devices.ts';
import { networkReasons, storageReasons } from '../../../shared/judgement/device-troubles.ts';
import type { HostReason } from '../../../shared/judgement/host-troubles.ts';
import type { Sources } from './chain.ts';
import { devicesFile, readDevices, readKeptDevices } from './read-devices.ts';
import { accepted, withMemory } from './with-memory.ts';

export interface DeviceWatchParts {
  readonly dataDir: string;
  readonly keptPath: string;
  readonly sources: Sources;
}

export class DeviceWatch {
  /** null: not read yet. */
  devices: Devices | null = null;
  reasons: Readonly<Record<'storage' | 'network', readonly HostReason[]>> = { storage: [], network: [] };
  readonly #parts: DeviceWatchParts;
  readonly #file: ReturnType<typeof devicesFile>;
  #realDataDir: string | null = null;
  /** The last reading, without memory. */
  #reading: Devices | null = null;
  #keptText = '';

  constructor(parts: DeviceWatchParts) {
    this.#parts = parts;
    this.#file = devicesFile(parts.keptPath);
  }

  async look(): Promise<void> {
    const { dataDir, keptPath, sources } = this.#parts;
    if (this.#realDataDir === null) {
      // An alert must not end because the node has restarted.
      this.#know(await readKeptDevices(keptPath));
      this.#realDataDir = await realpath(dataDir);
    }
    this.#reading = await readDevices(this.#realDataDir, sources);
    this.#know(withMemory(this.#reading, this.devices, Date.now()));
    // Findings must not wait for a disk that may be the sick one. The next reading tries again.
    this.#keep().catch(() => undefined);
  }

  /** Forgets the drives, paths, legs and speeds that are gone. Rejects if that cannot be written. */
  async accept(): Promise<void> {
    this.#know(this.#reading && accepted(this.#reading));
    await this.#keep();
  }

  #know(devices: Devices | null): void {
    this.devices = devices;
    this.reasons = { storage: storageReasons(devices?.layers ?? []), network: networkReasons(devices?.cards ?? []) };
  }

  async #keep(): Promise<void> {
    // Progress alone is not worth a sync.
    const news = JSON.stringify(this.devices).replaceAll(/(?<="progressRatio":)[^,}]+/g, '');
    if (news === this.#keptText) return;
    this.#keptText = '';
    await this.#file.write({ formatVersion: 1, devices: this.devices });
    this.#keptText = news;
  }
}

/** Reads the devices of each node as the node does, with its memory of them. So they show also while it is down. */
import { realpath } from 'node:fs/promises';
import type { Devices } from '../../../shared/contract/host/devices.ts';
import { readDevices, readKeptDevices } from '../../../monitoring/hardware/devices/read-devices.ts';
import { storageTools } from '../../../monitoring/hardware/devices/storage-tools.ts';
import { withMemory } from '../../../monitoring/hardware/devices/with-memory.ts';
import { inTurn, KERNEL } from '../../../monitoring/metrics/kernel-files.ts';
import { singleFlight, within } from '../../../server/process/bounded.ts';
import { limitMs } from '../limits.ts';
import type { NodeFolder } from '../node-folders.ts';

export type DataFolder = Pick<NodeFolder, 'dataDir' | 'devicesPath'>;

export function nodeDevicesReader(): (folders: readonly DataFolder[]) => Promise<Devices[]> {
  const sources = { ...KERNEL, ask: storageTools() };
  const readNotes = singleFlight((folders: readonly DataFolder[]) =>
    inTurn(folders, async ({ dataDir, devicesPath }) => ({
      dataDir: await realpath(dataDir).catch(() => dataDir),
      kept: await readKeptDevices(devicesPath),
    })),
  );
  return async (folders) => {
    const readAtUnixMs = Date.now();
    const ifHanging = folders.map(({ dataDir }) => ({ dataDir, kept: null }));
    return inTurn(await within(readNotes(folders), limitMs.answer, ifHanging), async ({ dataDir, kept }) =>
      withMemory({ ...(await readDevices(dataDir, sources)), readAtUnixMs }, kept, readAtUnixMs),
    );
  };
}

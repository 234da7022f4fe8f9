/** A ZFS pool's state: from `zpool status` (zpoolconcepts(7)), or else from the one word that /proc has. */
import type { StorageLayer } from '../../../shared/contract/host/devices.ts';
import { mapSequentially, readKernelFile } from '../../metrics/kernel-files.ts';
import { devicesOfMount, kernelDeviceNameOf, zfsPoolOf } from '../../metrics/mount-devices.ts';
import type { Mount } from '../../metrics/proc.ts';
import { blockDeviceStack } from './block-devices.ts';
import {
  type DeviceStack,
  deviceStackOf,
  hasUncoveredDriveLoss,
  missingDrive,
  type DeviceSources,
  withLayerState,
} from './device-stack.ts';

/** A line of the status' table. */
interface Row {
  readonly indent: number;
  readonly name: string;
  readonly state: StorageLayer['state'];
}

export async function zfsPoolStack(mount: Mount, sources: DeviceSources): Promise<DeviceStack> {
  const name = zfsPoolOf(mount);
  const status = (await sources.ask('zpool')).split(/^ +pool: /m).find((one) => one.startsWith(`${name}\n`)) ?? '';
  const rows = rowsIn(status);
  const members =
    rows.length > 0
      ? await chainsOf(rows.slice(1), sources)
      : await mapSequentially(await devicesOfMount(mount, sources), (device) => blockDeviceStack(device, sources));
  const word =
    /^ state: (\w+)/m.exec(status)?.[1] ?? (await readKernelFile(`${sources.proc}/spl/kstat/zfs/${name}/state`));
  // A pool with permanent errors stays ONLINE, and its counters are zero again after an import or `zpool clear`.
  const dataErrors = /^errors: (\d+) data error/m.exec(status)?.[1];
  const detail = dataErrors && `${dataErrors} data ${dataErrors === '1' ? 'error' : 'errors'}`;
  const pool = { kind: 'pool', name, ...(detail && { detail }) } as const;
  const isOnline = word === 'ONLINE' && !members.some(hasUncoveredDriveLoss);
  if (isOnline && dataErrors) return deviceStackOf({ ...pool, state: 'corrupt' }, members);
  if (word === '' || (isOnline && status === ''))
    return deviceStackOf({ ...pool, state: 'unknown', why: '`zpool status` returned nothing' }, members);
  const state =
    word === 'ONLINE' && members.some(hasUncoveredDriveLoss)
      ? 'degraded'
      : stateOf(
          word,
          rows.some((row) => row.state === 'errors'),
        );
  if (state === 'failed' || !/scan: resilver.* in progress/.test(status))
    return deviceStackOf({ ...pool, state }, members);
  const progressRatio = Number(/([\d.]+)% done/.exec(status)?.[1] ?? 0) / 100;
  return deviceStackOf({ ...pool, state: state === 'degraded' ? 'rebuilding' : 'syncing', progressRatio }, members);
}

/** Caches and idle spares hold no data that could be lost, and come last. */
function rowsIn(status: string): Row[] {
  const [table = ''] = status.split(/^\t(?:cache|spares)\s*$/m);
  return [...table.matchAll(/^\t( *)(\S.*?) +([A-Z]+) +(\d\S* +\d\S* +\d\S*)/gm)].map(
    ([, spaces = '', name = '', word = '', counters = '']) => ({
      indent: spaces.length,
      name,
      state: stateOf(word, /[1-9]/.test(counters)),
    }),
  );
}

function stateOf(word: string, hasErrors: boolean): StorageLayer['state'] {
  if (word === 'ONLINE') return hasErrors ? 'errors' : 'online';
  return word === 'DEGRADED' ? 'degraded' : 'failed';
}

function chainsOf(rows: readonly Row[], sources: DeviceSources): Promise<DeviceStack[]> {
  const tops = rows.filter(({ indent }) => indent === rows[0]?.indent);
  return mapSequentially(tops, async (row) => {
    const next = tops[tops.indexOf(row) + 1];
    const below = rows.slice(rows.indexOf(row) + 1, next && rows.indexOf(next));
    const { name, state } = row;
    if (below.length > 0) return deviceStackOf({ kind: 'vdev', name, state }, await chainsOf(below, sources));
    // A drive that was not found at import has only its GUID.
    if (/^\d+$/.test(name)) return missingDrive(name);
    if (!name.startsWith('/dev/')) return deviceStackOf({ kind: 'other', name, state });
    // ZFS reports a drive with too many errors as degraded. Treat that drive as failed.
    const own = state === 'degraded' ? 'failed' : state;
    return withLayerState(
      await blockDeviceStack(await kernelDeviceNameOf(name, sources), sources),
      own === 'online' ? undefined : own,
    );
  });
}

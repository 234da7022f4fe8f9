/** Follows a block device through /sys down to its drives. A removed drive leaves dangling links. */
import type { Raid } from '../../../shared/contract/host/hardware.ts';
import { isRaidVolume } from '../../../shared/formats/smartctl.ts';
import { mapSequentially, listKernelFolder, readKernelFile } from '../../metrics/kernel-files.ts';
import { readRaids } from '../mdstat.ts';
import {
  type DeviceStack,
  deviceStackOf,
  hasUncoveredDriveLoss,
  type LayerState,
  missingDrive,
  OPAQUE_LAYER_STATE,
  type DeviceSources,
  withLayerState,
} from './device-stack.ts';
import { deviceMapperStack } from './device-mapper.ts';

const DEAD = new Set(['offline', 'transport-offline', 'dead', 'deleting', 'connecting']);

/** `name` is the kernel's name for the device. */
export async function blockDeviceStack(name: string, sources: DeviceSources): Promise<DeviceStack> {
  const folder = `${sources.sys}/class/block/${name.replaceAll('/', '!')}`;
  const files = listKernelFolder(folder);
  if (files.length === 0) return missingDrive(diskOf(name));
  if (files.includes('partition'))
    return deviceStackOf({ kind: 'partition', name, state: 'online' }, [
      await blockDeviceStack(name.replace(/((?<=\d)p)?\d+$/, ''), sources),
    ]);
  if (files.includes('device')) return await driveChain(name, folder, files);
  const members = new Map(
    await mapSequentially(
      listKernelFolder(`${folder}/slaves`),
      async (one) => [one, await blockDeviceStack(one, sources)] as const,
    ),
  );
  if (files.includes('dm')) return await deviceMapperStack(folder, members, sources);
  if (files.includes('md')) return await arrayChain(name, members, sources);
  return deviceStackOf({ kind: 'other', name, ...OPAQUE_LAYER_STATE }, [...members.values()]);
}

/** Once a partition is gone, /sys no longer shows that it was a partition. */
function diskOf(name: string): string {
  return /^(?:[shv]|xv)d[a-z]+(?=\d+$)|^.*\d(?=p\d+$)/.exec(name)?.[0] ?? name;
}

async function driveChain(name: string, folder: string, files: readonly string[]): Promise<DeviceStack> {
  const known = listKernelFolder(`${folder}/device`);
  const [state = '', vendor = '', model = '', ofNvme = '', page = ''] = await mapSequentially(
    ['state', 'vendor', 'model', 'serial', 'vpd_pg80'],
    async (file) => (known.includes(file) ? await readKernelFile(`${folder}/device/${file}`) : ''),
  );
  // SCSI's page 0x80 has a header of four bytes. virtio has a file of its own.
  const raw = ofNvme || page.slice(4) || (files.includes('serial') ? await readKernelFile(`${folder}/serial`) : '');
  const serial = raw.replace(/[^ -~]/g, '').trim();
  const drive = { kind: 'drive', name, ...(model && { detail: model }), ...(serial && { serial }) } as const;
  // With NVMe's own multipath, each controller has a state.
  const controllers = known.filter((one) => /^nvme\d+$/.test(one));
  const states =
    controllers.length > 0
      ? await mapSequentially(controllers, (one) => readKernelFile(`${folder}/device/${one}/state`))
      : [state];
  const dead = states.filter((one) => DEAD.has(one));
  if (dead.length > 0) return deviceStackOf({ ...drive, state: dead.length === states.length ? 'failed' : 'errors' });
  return isRaidVolume({ model: `${vendor} ${model}`.trim() })
    ? deviceStackOf({
        ...drive,
        state: 'unknown',
        why: "a RAID controller reports the redundancy of its volumes only to the vendor's tool",
      })
    : deviceStackOf({ ...drive, state: 'online' });
}

/** Documentation/admin-guide/md.rst. */
async function arrayChain(
  name: string,
  members: ReadonlyMap<string, DeviceStack>,
  { sys, proc }: DeviceSources,
): Promise<DeviceStack> {
  const roles = await mapSequentially([...members], async ([member, chain]) => {
    const flags = (await readKernelFile(`${sys}/class/block/${name}/md/dev-${member}/state`)).split(',');
    // md notices a pulled drive only at the next write, so also check whether the drive still exists.
    return {
      chain: withLayerState(chain, flags.includes('faulty') ? 'failed' : undefined),
      isLost: flags.includes('in_sync') && hasUncoveredDriveLoss(chain),
    };
  });
  const raid = (await readRaids({ sys, proc }))?.find((one) => one.name === name);
  const state: LayerState =
    raid?.isActive && roles.some(({ isLost }) => isLost)
      ? { state: raid.disks === null ? 'failed' : 'degraded' }
      : arrayState(raid);
  return deviceStackOf(
    { kind: 'md', name, detail: raid?.level ?? undefined, ...state },
    roles.map(({ chain }) => chain),
  );
}

function arrayState(raid: Raid | undefined): LayerState {
  if (raid === undefined) return { state: 'unknown', why: '/proc/mdstat does not list it' };
  if (!raid.isActive) return { state: 'failed' };
  const progressRatio = raid.progressRatio ?? undefined;
  if ((raid.working ?? 0) < (raid.disks ?? 0))
    return raid.action === 'recovery' ? { state: 'rebuilding', progressRatio } : { state: 'degraded' };
  const isScrub = raid.action === 'check' || raid.action === 'repair';
  return raid.action === null || isScrub ? { state: 'online' } : { state: 'syncing', progressRatio };
}

/** Follows a block device through /sys down to its drives. The links to a pulled drive stay, and lead nowhere. */
import type { Raid } from '../../../shared/contract/host/hardware.ts';
import { isRaidVolume } from '../../../shared/formats/smartctl.ts';
import { inTurn, kernelNames, kernelText } from '../../metrics/kernel-files.ts';
import { readRaids } from '../mdstat.ts';
import {
  type Chain,
  chainOf,
  lacksDrive,
  type LayerState,
  missingDrive,
  OPAQUE,
  type Sources,
  withState,
} from './chain.ts';
import { mappedChain } from './device-mapper.ts';

const DEAD = new Set(['offline', 'transport-offline', 'dead', 'deleting', 'connecting']);

/** `name` is the kernel's. */
export async function blockChain(name: string, sources: Sources): Promise<Chain> {
  const folder = `${sources.sys}/class/block/${name.replaceAll('/', '!')}`;
  const files = kernelNames(folder);
  if (files.length === 0) return missingDrive(diskOf(name));
  if (files.includes('partition'))
    return chainOf({ kind: 'partition', name, state: 'online' }, [
      await blockChain(name.replace(/((?<=\d)p)?\d+$/, ''), sources),
    ]);
  if (files.includes('device')) return await driveChain(name, folder, files);
  const members = new Map(
    await inTurn(kernelNames(`${folder}/slaves`), async (one) => [one, await blockChain(one, sources)] as const),
  );
  if (files.includes('dm')) return await mappedChain(folder, members, sources);
  if (files.includes('md')) return await arrayChain(name, members, sources);
  return chainOf({ kind: 'other', name, ...OPAQUE }, [...members.values()]);
}

/** A partition that is gone no longer says that it was one. */
function diskOf(name: string): string {
  return /^(?:[shv]|xv)d[a-z]+(?=\d+$)|^.*\d(?=p\d+$)/.exec(name)?.[0] ?? name;
}

async function driveChain(name: string, folder: string, files: readonly string[]): Promise<Chain> {
  const known = kernelNames(`${folder}/device`);
  const [state = '', vendor = '', model = '', ofNvme = '', page = ''] = await inTurn(
    ['state', 'vendor', 'model', 'serial', 'vpd_pg80'],
    async (file) => (known.includes(file) ? await kernelText(`${folder}/device/${file}`) : ''),
  );
  // SCSI's page 0x80 has a header of four bytes. virtio has a file of its own.
  const raw = ofNvme || page.slice(4) || (files.includes('serial') ? await kernelText(`${folder}/serial`) : '');
  const serial = raw.replace(/[^ -~]/g, '').trim();
  const drive = { kind: 'drive', name, ...(model && { detail: model }), ...(serial && { serial }) } as const;
  // With NVMe's own multipath, each controller has a state.
  const controllers = known.filter((one) => /^nvme\d+$/.test(one));
  const states =
    controllers.length > 0 ? await inTurn(controllers, (one) => kernelText(`${folder}/device/${one}/state`)) : [state];
  const dead = states.filter((one) => DEAD.has(one));
  if (dead.length > 0) return chainOf({ ...drive, state: dead.length === states.length ? 'failed' : 'errors' });
  return isRaidVolume({ model: `${vendor} ${model}`.trim() })
    ? chainOf({
        ...drive,
        state: 'unknown',
        why: "a RAID controller reports the redundancy of its volumes only to the vendor's tool",
      })
    : chainOf({ ...drive, state: 'online' });
}

/** Documentation/admin-guide/md.rst. */
async function arrayChain(name: string, members: ReadonlyMap<string, Chain>, { sys, proc }: Sources): Promise<Chain> {
  const roles = await inTurn([...members], async ([member, chain]) => {
    const flags = (await kernelText(`${sys}/class/block/${name}/md/dev-${member}/state`)).split(',');
    // md learns of a pulled drive at the next write.
    return {
      chain: withState(chain, flags.includes('faulty') ? 'failed' : undefined),
      isLost: flags.includes('in_sync') && lacksDrive(chain),
    };
  });
  const raid = (await readRaids({ sys, proc }))?.find((one) => one.name === name);
  const state: LayerState =
    raid?.isActive && roles.some(({ isLost }) => isLost)
      ? { state: raid.disks === null ? 'failed' : 'degraded' }
      : arrayState(raid);
  return chainOf(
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

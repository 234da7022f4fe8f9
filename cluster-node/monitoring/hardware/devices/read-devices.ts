/** Reads the devices under a data folder, and the network cards. Never touches the folder, whose mount may hang. */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import * as z from 'zod';
import { jsonCodec, StateFile } from '../../../storage/state-file.ts';
import { type NetworkCard, type HostDevices, hostDevicesSchema } from '../../../shared/contract/host/devices.ts';
import { mapSequentially, type KernelRoots, listKernelFolder, readKernelFile } from '../../metrics/kernel-files.ts';
import { btrfsUuidOf, devicesOfMount, mountAt } from '../../metrics/mount-devices.ts';
import { isReadOnlyMount, type Mount } from '../../metrics/proc.ts';
import { blockDeviceStack } from './block-devices.ts';
import { btrfsDeviceStack } from './btrfs.ts';
import { type DeviceStack, deviceStackOf, type DeviceSources } from './device-stack.ts';
import { zfsPoolStack } from './zfs.ts';

const IFF_UP = 1;
const MAX_CARDS = 64;
/** Bits of an LACP port state (include/uapi/linux/if_bonding.h). */
const LACP_SYNCHRONIZED = 0x08;
const LACP_DEFAULTED = 0x40;

const keptSchema = z.object({ formatVersion: z.literal(1), devices: hostDevicesSchema.nullable() });

/** `dataDir` has no symbolic links. Never rejects. */
export async function readDevices(dataDir: string, sources: DeviceSources): Promise<HostDevices> {
  const mount = await mountAt(dataDir, sources);
  const answers = new Map<string, Promise<string>>();
  const askOnce: DeviceSources['ask'] = (tool) => {
    const answer = answers.get(tool) ?? sources.ask(tool);
    answers.set(tool, answer);
    return answer;
  };
  const layers = mount === null ? [] : await fileSystemChain(mount, { ...sources, ask: askOnce });
  return { dataDir, layers: [...layers], cards: await readNetworkCards(sources) };
}

export const devicesStateFile = (path: string) => new StateFile(path, jsonCodec(keptSchema));

/** The node's last reading. null: there is no usable one. */
export async function readSavedDevices(path: string): Promise<HostDevices | null> {
  return (await devicesStateFile(path).read())?.devices ?? null;
}

async function fileSystemChain(mount: Mount, sources: DeviceSources): Promise<DeviceStack> {
  const top = { kind: 'fileSystem', name: mount.fileSystem } as const;
  // Some containers show no block device, which does not mean that a device is missing.
  const members = listKernelFolder(`${sources.sys}/dev/block`).length === 0 ? [] : await membersOf(mount, sources);
  if (isReadOnlyMount(mount)) return deviceStackOf({ ...top, state: 'readOnly' }, members);
  return members.length === 0
    ? deviceStackOf({ ...top, state: 'unknown', why: 'the kernel shows no block device under it' })
    : deviceStackOf({ ...top, state: 'online' }, members);
}

async function membersOf(mount: Mount, sources: DeviceSources): Promise<DeviceStack[]> {
  if (mount.fileSystem === 'zfs') return [await zfsPoolStack(mount, sources)];
  const uuid = mount.fileSystem === 'btrfs' ? await btrfsUuidOf(mount, sources) : null;
  if (uuid !== null) return [await btrfsDeviceStack(uuid, sources)];
  const names = await devicesOfMount(mount, sources);
  const hasVanished = names.length === 0 && !mount.deviceNumber.startsWith('0:');
  return await mapSequentially(hasVanished ? [basename(mount.source)] : names, (name) =>
    blockDeviceStack(name, sources),
  );
}

/** Reads the network cards, and the legs of bonds that are in use (Documentation/networking/bonding.rst). */
async function readNetworkCards({ sys }: KernelRoots): Promise<NetworkCard[]> {
  const read = (path: string) => readKernelFile(`${sys}/class/net/${path}`);
  const words = async (path: string) => (await read(path)).match(/\S+/g) ?? [];
  const names = listKernelFolder(`${sys}/class/net`);
  const bondOf = new Map<string, string>();
  for (const bond of names.includes('bonding_masters') ? await words('bonding_masters') : [])
    if (Number(await read(`${bond}/flags`)) & IFF_UP)
      for (const leg of await words(`${bond}/bonding/slaves`)) bondOf.set(leg, bond);
  const cards = names.filter((name) => !bondOf.has(name) && existsSync(`${sys}/class/net/${name}/device`));
  return await mapSequentially([...bondOf.keys(), ...cards].slice(0, MAX_CARDS), async (name): Promise<NetworkCard> => {
    const bond = bondOf.get(name);
    // A bond without monitoring reports every leg as up. ARP monitoring detects more than the carrier state does.
    const isUp =
      (await read(`${name}/carrier`)) === '1' && (!bond || (await read(`${name}/bonding_slave/mii_status`)) !== 'down');
    const reported = isUp ? Number(await read(`${name}/speed`)) : 0;
    const speed = reported > 0 ? reported : null;
    const errors =
      Number(await read(`${name}/statistics/rx_errors`)) + Number(await read(`${name}/statistics/tx_errors`));
    const card = { name, bond, speed, bestSpeed: speed, errors };
    if (isUp && bond && (await isOutsideAggregator(name, bond, read)))
      return { ...card, link: 'down', isOutsideAggregator: true };
    return { ...card, link: isUp ? 'up' : 'down' };
  });
}

async function isOutsideAggregator(
  leg: string,
  bond: string,
  read: (path: string) => Promise<string>,
): Promise<boolean> {
  // The file is empty unless the bond's mode is 802.3ad.
  const active = await read(`${bond}/bonding/ad_aggregator`);
  if (active === '') return false;
  const [own, actor, partner] = await mapSequentially(
    ['ad_aggregator_id', 'ad_actor_oper_port_state', 'ad_partner_oper_port_state'],
    (file) => read(`${leg}/bonding_slave/${file}`),
  );
  if (own && own !== active) return true;
  // If the switch does not speak LACP, the bond still uses one leg, whose partner state is only a default.
  if (!partner || Number(actor) & LACP_DEFAULTED) return false;
  return (Number(partner) & LACP_SYNCHRONIZED) === 0;
}

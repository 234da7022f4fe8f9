/** Reads what a data folder lies on, and the network cards. It never touches the folder, whose mount may hang. */
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import * as z from 'zod';
import { type Devices, devicesSchema } from '../../../shared/contract/host/devices.ts';
import { inTurn, kernelNames } from '../../metrics/kernel-files.ts';
import { btrfsUuidOf, devicesOfMount, mountAt } from '../../metrics/mount-devices.ts';
import { isReadOnly, type Mount } from '../../metrics/proc.ts';
import { blockChain } from './block-devices.ts';
import { btrfsChain } from './btrfs.ts';
import { readCards } from './cards.ts';
import { type Chain, chainOf, type Sources } from './chain.ts';
import { poolChain } from './zfs.ts';

const keptSchema = z.object({ formatVersion: z.literal(1), devices: devicesSchema });

/** `dataDir` has no symbolic links. Never rejects. */
export async function readDevices(dataDir: string, sources: Sources): Promise<Devices> {
  const mount = await mountAt(dataDir, sources);
  const answers = new Map<string, Promise<string>>();
  const askOnce: Sources['ask'] = (tool) => {
    const answer = answers.get(tool) ?? sources.ask(tool);
    answers.set(tool, answer);
    return answer;
  };
  const layers = mount === null ? [] : await fileSystemChain(mount, { ...sources, ask: askOnce });
  return { dataDir, layers: [...layers], cards: await readCards(sources) };
}

/** The node's last reading. null: there is no usable one. */
export function readKeptDevices(path: string): Promise<Devices | null> {
  return readFile(path, 'utf8')
    .then((text) => keptSchema.parse(JSON.parse(text)).devices)
    .catch(() => null);
}

async function fileSystemChain(mount: Mount, sources: Sources): Promise<Chain> {
  const top = { kind: 'fileSystem', name: mount.fileSystem } as const;
  // Some containers show no block device, which does not make any missing.
  const members = kernelNames(`${sources.sys}/dev/block`).length === 0 ? [] : await membersOf(mount, sources);
  if (isReadOnly(mount)) return chainOf({ ...top, state: 'readOnly' }, members);
  return members.length === 0
    ? chainOf({ ...top, state: 'unknown', why: 'the kernel shows no block device under it' })
    : chainOf({ ...top, state: 'online' }, members);
}

async function membersOf(mount: Mount, sources: Sources): Promise<Chain[]> {
  if (mount.fileSystem === 'zfs') return [await poolChain(mount, sources)];
  const uuid = mount.fileSystem === 'btrfs' ? await btrfsUuidOf(mount, sources) : null;
  if (uuid !== null) return [await btrfsChain(uuid, sources)];
  const names = await devicesOfMount(mount, sources);
  const hasVanished = names.length === 0 && !mount.deviceNumber.startsWith('0:');
  return await inTurn(hasVanished ? [basename(mount.source)] : names, (name) => blockChain(name, sources));
}

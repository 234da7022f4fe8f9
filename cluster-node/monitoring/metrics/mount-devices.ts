/** Finds the block devices directly under a mount. It needs neither root nor /dev, which a confined node lacks. */
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { mapSequentially, KERNEL_ROOTS, type KernelRoots, listKernelFolder, readKernelFile } from './kernel-files.ts';
import { type DiskCounters, type Mount, mountContaining, parseMounts } from './proc.ts';

/** `path` has no symbolic links. */
export async function mountAt(path: string, roots = KERNEL_ROOTS): Promise<Mount | null> {
  return mountContaining(parseMounts(await readFile(`${roots.proc}/self/mountinfo`, 'utf8').catch(() => '')), path);
}

/** The kernel's device names, such as "sda1". btrfs and ZFS may have several devices, and some mounts have none. */
export async function devicesOfMount(mount: Mount, roots = KERNEL_ROOTS): Promise<string[]> {
  if (mount.fileSystem === 'zfs') return await poolMembers(zfsPoolOf(mount), roots);
  if (mount.fileSystem === 'btrfs') {
    const uuid = await btrfsUuidOf(mount, roots);
    return uuid === null ? [] : listKernelFolder(`${roots.sys}/fs/btrfs/${uuid}/devices`);
  }
  return await deviceNumbered(mount.deviceNumber, roots);
}

export function zfsPoolOf({ source }: Mount): string {
  return source.replace(/\/.*/, '');
}

export async function btrfsUuidOf({ source }: Mount, roots: KernelRoots): Promise<string | null> {
  const name = await kernelDeviceNameOf(source, roots);
  const uuids = listKernelFolder(`${roots.sys}/fs/btrfs`).filter((one) => one.includes('-'));
  const found = uuids.find(
    (uuid) => uuid === name || listKernelFolder(`${roots.sys}/fs/btrfs/${uuid}/devices`).includes(name),
  );
  return found ?? (uuids.length === 1 ? (uuids[0] ?? null) : null);
}

/** "dm-3" for "/dev/mapper/data". */
export async function kernelDeviceNameOf(path: string, { sys }: KernelRoots): Promise<string> {
  if (path.startsWith('/dev/mapper/'))
    for (const name of listKernelFolder(`${sys}/class/block`))
      if (name.startsWith('dm-') && (await readKernelFile(`${sys}/class/block/${name}/dm/name`)) === basename(path))
        return name;
  return basename(path);
}

/** ZFS shows its members only to `zpool`, but udev has read their labels. */
async function poolMembers(pool: string, roots: KernelRoots): Promise<string[]> {
  const found = await mapSequentially(listKernelFolder(`${roots.sys}/dev/block`), async (number) => {
    const lines = (await readKernelFile(`${roots.run}/udev/data/b${number}`)).split('\n');
    const isMember = lines.includes('E:ID_FS_TYPE=zfs_member') && lines.includes(`E:ID_FS_LABEL=${pool}`);
    return isMember ? await deviceNumbered(number, roots) : [];
  });
  return found.flat();
}

async function deviceNumbered(number: string, { sys }: KernelRoots): Promise<string[]> {
  return /^DEVNAME=(.+)/m.exec(await readKernelFile(`${sys}/dev/block/${number}/uevent`))?.slice(1) ?? [];
}

/** The counters of the mount's own device, or else those of `names` added up. Their busy time is the mean. */
export function countersOfMount(
  all: readonly DiskCounters[],
  mount: Mount,
  names: readonly string[],
): DiskCounters | undefined {
  const own = all.find(({ deviceNumber }) => deviceNumber === mount.deviceNumber);
  const disks = own ? [own] : all.filter(({ name }) => names.includes(name));
  if (disks.length <= 1) return disks[0];
  const sum = (field: Exclude<keyof DiskCounters, 'name' | 'deviceNumber'>) =>
    disks.reduce((total, disk) => total + (disk[field] ?? 0), 0);
  return {
    deviceNumber: mount.deviceNumber,
    name: disks.map(({ name }) => name).join('+'),
    reads: sum('reads'),
    readBytes: sum('readBytes'),
    readMs: sum('readMs'),
    writes: sum('writes'),
    writtenBytes: sum('writtenBytes'),
    writeMs: sum('writeMs'),
    busyMs: sum('busyMs') / disks.length,
    waitedMs: sum('waitedMs'),
    flushes: sum('flushes'),
    flushMs: sum('flushMs'),
  };
}

/** Judges the file system of a folder that a node needs. */
import { formatBytes, formatDistinctByteSizes } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { FileSystemInfo } from '../../../hosts/registry/disk.ts';
import {
  type HostCheckFinding,
  failedCheck,
  passedCheck,
  blockingFinding,
  unknownCheck,
  warningCheck,
} from './check-item.ts';

export interface FolderSpaceRequirement {
  readonly path: string;
  /** null: unknown. */
  readonly disk: FileSystemInfo | null;
  /** 0: nothing is to be written there. */
  readonly neededBytes: number;
}

/** With less free space, log and snapshots may fill the disk within days. */
const COMFORTABLE_FREE_BYTES = 8 * 2 ** 30;
const FEW_INODES = 10_000;
/** Newer kernels show an ext4 file system that stopped after an error as emergency_ro or shutdown. */
const READ_ONLY = new Set(['ro', 'emergency_ro', 'shutdown']);
const REMOTE = /^(nfs|cifs|smb|9p|ceph|afs|gluster|fuse\.(sshfs|glusterfs|ceph))/;
const slowSyncs: Readonly<Record<string, string>> = {
  ext3: 'syncs flush the whole journal',
  btrfs: 'copy-on-write',
  zfs: 'syncs go through its intent log',
};

export function diskFindings({ path, disk, neededBytes }: FolderSpaceRequirement): HostCheckFinding[] {
  if (neededBytes === 0) return [];
  if (disk !== null)
    return [fileSystemFinding(path, disk), spaceFinding({ path, neededBytes }, disk), inodesFinding(path, disk)];
  return ['file system', 'free space', 'inodes'].map((check) =>
    unknownCheck(check, 'not reported', `See \`df -T ${path}\` on the host.`),
  );
}

/** Checks that the file system is writable and syncs reliably, as the log requires. */
function fileSystemFinding(path: string, disk: FileSystemInfo): HostCheckFinding {
  const { type, mountPoint, options } = disk;
  const check = 'file system';
  if (type === null) return unknownCheck(check, 'not reported', `See \`df -T ${path}\` on the host.`);
  if (options.some((option) => READ_ONLY.has(option))) {
    const nextStep = 'A disk with errors is remounted read-only: see `dmesg`, repair it and mount it again.';
    return blockingFinding(
      'readOnly',
      failedCheck(check, `${path} is on a file system that is mounted read-only`, nextStep),
    );
  }
  const found = `${type} at ${mountPoint}`;
  if (type === 'ext4' || type === 'xfs') return passedCheck(check, found);
  if (type === 'overlay')
    return warningCheck(
      check,
      `${found}: a container layer, deleted with the container`,
      'Choose a directory on a separate disk.',
    );
  const other = warningCheck(check, `${found}: ${slowSyncs[type] ?? 'not known to Synod'}`, 'Prefer ext4 or xfs.');
  return unsafeDiskFinding(disk) ?? other;
}

/** null: the file system is not known to lose synced writes. */
export function unsafeDiskFinding({ type, mountPoint }: FileSystemInfo): HostCheckFinding | null {
  const failed = (why: string, nextStep: string) =>
    failedCheck('file system', `${type} at ${mountPoint}: ${why}`, nextStep);
  if (type === 'tmpfs' || type === 'ramfs')
    return failed('in memory, lost at a reboot', 'Choose a directory on a disk.');
  if (!REMOTE.test(type ?? '')) return null;
  const why = 'on the network: a sync may not be durable, and a network outage blocks the log';
  return failed(why, 'Choose a directory on a local disk.');
}

function spaceFinding(
  { path, neededBytes }: Omit<FolderSpaceRequirement, 'disk'>,
  { freeBytes, totalBytes }: FileSystemInfo,
): HostCheckFinding {
  const check = 'free space';
  if (freeBytes < neededBytes) {
    const [free, needed] = formatDistinctByteSizes(freeBytes, neededBytes);
    const found = `${path} has ${free} free; ${needed} are needed`;
    return blockingFinding('noSpace', failedCheck(check, found, 'Free space on that file system (`df -h` shows it).'));
  }
  const found = `${formatBytes(freeBytes)} (${Math.round((100 * freeBytes) / totalBytes)} %) in ${path}`;
  const more = `Enough to start with; ${formatBytes(COMFORTABLE_FREE_BYTES)} would leave space for the log and snapshots.`;
  return freeBytes < COMFORTABLE_FREE_BYTES ? warningCheck(check, found, more) : passedCheck(check, found);
}

function inodesFinding(path: string, { freeInodes, type }: FileSystemInfo): HostCheckFinding {
  const check = 'inodes';
  const nextStep = 'Remove files that are no longer needed.';
  if (freeInodes === 0 && ['ext4', 'ext3', 'xfs'].includes(type ?? ''))
    return blockingFinding(
      'noSpace',
      failedCheck(check, `No file can be created in ${path}: no inode is free`, nextStep),
    );
  // btrfs and others report 0.
  if (freeInodes === null || freeInodes === 0) return passedCheck(check, 'not counted by this file system');
  return freeInodes < FEW_INODES
    ? warningCheck(check, `${freeInodes} free`, nextStep)
    : passedCheck(check, `${freeInodes} free`);
}

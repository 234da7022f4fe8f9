/** Checks the disk for a node's data. */

import { formatBytes, formatDuration } from '../../../../cluster-node/contract/wording.ts';
import type { CheckItem } from '../../../contract/model.ts';
import { judgeDrive } from '../../health/pure/drive-verdict.ts';
import { NEEDED_FREE_BYTES } from '../../provision/plan/cluster-plan.ts';
import type { DiskSync } from '../probes/disk-sync.ts';
import type { HostProbe } from '../probes/probe.ts';
import { fail, pass, unknown, warn } from '../../provision/plan/check-item.ts';

const GIB = 2 ** 30;
/** With less free space, log and snapshots may fill the disk within days. */
const COMFORTABLE_FREE_BYTES = 8 * GIB;
const FEW_INODES = 10_000;

/** Recognises virtual disks by their name (virtio, Xen) or model. */
const VIRTUAL_DISK = /^(vd|xvd)|qemu|vbox|virtual disk/i;

/** Whether a file system syncs writes reliably, as the log needs it. */
const fileSystems: Readonly<Record<string, 'good' | { verdict: 'warn' | 'fail'; why: string; nextStep: string }>> = {
  ext4: 'good',
  xfs: 'good',
  ext3: { verdict: 'warn', why: 'syncs flush the whole journal', nextStep: 'Prefer ext4 or xfs.' },
  btrfs: { verdict: 'warn', why: 'copy-on-write', nextStep: 'Prefer ext4 or xfs for the log.' },
  zfs: { verdict: 'warn', why: 'syncs go through its intent log', nextStep: 'Prefer ext4 or xfs for the log.' },
  overlay: {
    verdict: 'warn',
    why: 'a container layer, deleted with the container',
    nextStep: 'Choose a folder on a separate disk.',
  },
};
const inMemory = {
  verdict: 'fail',
  why: 'in memory, lost at a reboot',
  nextStep: 'Choose a folder on a disk.',
} as const;
const remote = {
  verdict: 'fail',
  why: 'on the network: a sync may not be durable, and a network outage blocks the log',
  nextStep: 'Choose a folder on a local disk.',
} as const;
const unsuited = { verdict: 'warn', why: 'not known to Synod', nextStep: 'Prefer ext4 or xfs.' } as const;

export interface DiskLimits {
  /** The cluster's heartbeat interval and election timeout, in milliseconds. */
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

export function diskItems(probe: HostProbe, sync: DiskSync | null, limits: DiskLimits): CheckItem[] {
  return [
    fileSystemItem(probe),
    freeItem(probe),
    inodesItem(probe),
    kindItem(probe),
    syncItem(sync, limits),
    smartItem(probe),
  ];
}

function fileSystemItem({ data }: HostProbe): CheckItem {
  const check = 'file system';
  if (data.fileSystem === null) return unknown(check, 'not reported', `See \`df -T ${data.at}\` on the host.`);
  const found = `${data.fileSystem} at ${data.mount ?? data.at}`;
  // Newer kernels show an ext4 file system that stopped after an error as emergency_ro or shutdown.
  const stopped = data.options.find((option) => ['ro', 'emergency_ro', 'shutdown'].includes(option));
  if (stopped !== undefined)
    return fail(
      check,
      `${found}, ${stopped}`,
      'It is read-only: see the kernel log (`dmesg`), repair it and mount it again.',
    );
  const judged = judge(data.fileSystem);
  if (judged === 'good') return pass(check, found);
  const say = judged.verdict === 'fail' ? fail : warn;
  return say(check, `${found}: ${judged.why}`, judged.nextStep);
}

function judge(type: string) {
  if (type === 'tmpfs' || type === 'ramfs') return inMemory;
  if (/^(nfs|cifs|smb|9p|ceph|afs|gluster|fuse\.(sshfs|glusterfs|ceph))/.test(type)) return remote;
  return fileSystems[type] ?? unsuited;
}

function freeItem({ data }: HostProbe): CheckItem {
  const check = 'free space';
  const needed = `${Math.round(NEEDED_FREE_BYTES / 2 ** 20)} MiB`;
  if (data.freeBytes === null) return unknown(check, 'not reported', `Make sure ${needed} are free.`);
  const share = data.totalBytes ? ` (${Math.round((100 * data.freeBytes) / data.totalBytes)} %)` : '';
  const found = `${formatBytes(data.freeBytes)}${share} in ${data.at}`;
  if (data.freeBytes < NEEDED_FREE_BYTES) return fail(check, found, `Free at least ${needed}.`);
  if (data.freeBytes < COMFORTABLE_FREE_BYTES)
    return warn(
      check,
      found,
      `Enough to start with; ${formatBytes(COMFORTABLE_FREE_BYTES)} would leave room for the log and snapshots.`,
    );
  return pass(check, found);
}

function inodesItem({ data }: HostProbe): CheckItem {
  const check = 'inodes';
  // btrfs and others do not report inodes.
  if (data.freeInodes === null || data.freeInodes === 0) {
    if (data.freeInodes === 0 && ['ext4', 'ext3', 'xfs'].includes(data.fileSystem ?? ''))
      return fail(check, 'none free', 'Remove unneeded files: no new file can be created.');
    return pass(check, 'not counted by this file system');
  }
  const found = `${data.freeInodes} free`;
  return data.freeInodes < FEW_INODES ? warn(check, found, 'Remove files that nobody needs.') : pass(check, found);
}

function kindItem({ data }: HostProbe): CheckItem {
  const check = 'disk';
  if (data.disk === null) return unknown(check, 'not reported: no block device behind it', null);
  const named = [data.disk, data.model].filter((part) => part !== null).join(', ');
  // Most hypervisors report their disks as rotating, whatever they are. The check "disk sync" measures the speed.
  if (VIRTUAL_DISK.test(`${data.disk} ${data.model ?? ''}`)) return pass(check, `${named}: virtual`);
  if (data.isRotational === null) return unknown(check, named, null);
  return data.isRotational
    ? warn(
        check,
        `${named}: a hard disk`,
        'Each sync waits for the platter to rotate; a solid-state disk is several times faster.',
      )
    : pass(check, `${named}: solid state`);
}

/**
 * Each accepted value waits for a sync. If that takes longer than a heartbeat interval, answers are delayed. If it
 * takes almost an election timeout, the leader loses its role.
 */
function syncItem(sync: DiskSync | null, limits: DiskLimits): CheckItem {
  const check = 'disk sync';
  if (sync === null)
    return unknown(check, 'not measured', 'Needs GNU dd and a writable folder; see `fio --fdatasync=1` on the host.');
  const { good, bearable } = syncLimitsMs(limits);
  const found = `fdatasync p50 ${formatDuration(sync.p50Ms)}, p99 ${formatDuration(sync.p99Ms)} of ${sync.count}`;
  if (sync.p99Ms > bearable)
    return fail(
      check,
      `${found}; over ${formatDuration(bearable)}`,
      `With an election timeout of ${limits.electionTimeoutMs} ms this disk is slow enough to cause leader changes: use another disk, or longer timeouts.`,
    );
  if (sync.p99Ms > good)
    return warn(check, `${found}; over ${formatDuration(good)}`, 'Writes will be slow: see what else uses this disk.');
  return pass(check, `${found}; the limit is ${formatDuration(good)}`);
}

/**
 * Limits for the 99th percentile, in milliseconds: half a heartbeat interval is good, a third of the election timeout
 * is bearable.
 */
export function syncLimitsMs(limits: DiskLimits): { good: number; bearable: number } {
  return { good: limits.heartbeatMs / 2, bearable: limits.electionTimeoutMs / 3 };
}

function smartItem({ drives, rights, data }: HostProbe): CheckItem {
  const check = 'drive health';
  if (drives.length === 0) {
    const needsRoot = rights === 'none' || rights === 'password';
    const why = needsRoot
      ? 'not readable without root'
      : 'the drive or its controller reports no SMART data, or smartctl is missing';
    return unknown(
      check,
      why,
      needsRoot ? null : `Try \`smartctl --scan\` on the host, and \`smartctl -a\` of what holds ${data.at}.`,
    );
  }
  const reasons = drives.flatMap((drive) => judgeDrive(drive, null).reasons);
  const worst = reasons.find(({ level }) => level === 'bad') ?? reasons[0];
  if (worst === undefined) return pass(check, 'SMART passed');
  const found = reasons.map(({ subject, text }) => (drives.length > 1 ? `${subject}: ${text}` : text)).join(' ');
  return worst.level === 'bad' ? fail(check, found, worst.nextStep) : warn(check, found, worst.nextStep);
}

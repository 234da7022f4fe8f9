/** Checks the device that holds a node's data: its kind, speed and health. */
import { formatDuration } from '../../../../../../cluster-node/shared/contract/common/wording.ts';
import { judgeDrive } from '../../../../../../cluster-node/shared/judgement/drive-verdict.ts';
import type { HostCheckResult } from '../../../../../contract/changes/checks.ts';
import { failedCheck, passedCheck, unknownCheck, warningCheck } from '../../../install/plan/check-item.ts';
import type { DiskSyncLatency } from '../probes/disk-sync.ts';
import type { HostProbeResult } from '../probes/probe.ts';

/** Recognises virtual disks by their name (virtio, Xen) or model. */
const VIRTUAL_DISK = /^(vd|xvd)|qemu|vbox|virtual disk/i;

export interface DiskCheckTimeouts {
  /** The cluster's heartbeat interval and election timeout, in milliseconds. */
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

export function hostDiskChecks(
  probe: HostProbeResult,
  sync: DiskSyncLatency | null,
  limits: DiskCheckTimeouts,
): HostCheckResult[] {
  return [kindItem(probe), syncItem(sync, limits), smartItem(probe)];
}

function kindItem({ data }: HostProbeResult): HostCheckResult {
  const check = 'disk';
  if (data.disk === null) return unknownCheck(check, 'not reported: no underlying block device', null);
  const named = [data.disk, data.model].filter((part) => part !== null).join(', ');
  // Most hypervisors report their disks as rotating, whatever they are. The check "disk sync" measures the speed.
  if (VIRTUAL_DISK.test(`${data.disk} ${data.model ?? ''}`)) return passedCheck(check, `${named}: virtual`);
  if (data.isRotational === null) return unknownCheck(check, named, null);
  return data.isRotational
    ? warningCheck(
        check,
        `${named}: a hard disk`,
        'Each sync waits for the platter to rotate; a solid-state disk is several times faster.',
      )
    : passedCheck(check, `${named}: solid state`);
}

/**
 * Each accepted value waits for a sync. If that takes longer than a heartbeat interval, answers are delayed. If it
 * takes almost an election timeout, the leader loses its role.
 */
function syncItem(sync: DiskSyncLatency | null, limits: DiskCheckTimeouts): HostCheckResult {
  const check = 'disk sync';
  if (sync === null)
    return unknownCheck(
      check,
      'not measured',
      'The measurement needs GNU dd and a writable directory; try `fio --fdatasync=1` on the host.',
    );
  const { good, bearable } = diskSyncLimitsMs(limits);
  const found = `fdatasync p50 ${formatDuration(sync.p50Ms)}, p99 ${formatDuration(sync.p99Ms)} in ${sync.count} samples`;
  if (sync.p99Ms > bearable)
    return failedCheck(
      check,
      `${found}; over ${formatDuration(bearable)}`,
      `With an election timeout of ${limits.electionTimeoutMs} ms this disk is slow enough to cause leader changes: use another disk, or longer timeouts.`,
    );
  if (sync.p99Ms > good)
    return warningCheck(
      check,
      `${found}; over ${formatDuration(good)}`,
      'Writes will be slow: check what else uses this disk.',
    );
  return passedCheck(check, `${found}; the limit is ${formatDuration(good)}`);
}

/**
 * Limits for the 99th percentile, in milliseconds: half a heartbeat interval is good, a third of the election timeout
 * is bearable.
 */
export function diskSyncLimitsMs(limits: DiskCheckTimeouts): { good: number; bearable: number } {
  return { good: limits.heartbeatMs / 2, bearable: limits.electionTimeoutMs / 3 };
}

function smartItem({ drives, rights, data }: HostProbeResult): HostCheckResult {
  const check = 'drive health';
  if (drives.length === 0) {
    const needsRoot = rights === 'none' || rights === 'password';
    const why = needsRoot
      ? 'not readable without root'
      : 'the drive or its controller reports no SMART data, or smartctl is missing';
    return unknownCheck(
      check,
      why,
      needsRoot ? null : `Try \`smartctl --scan\` on the host, and \`smartctl -a\` on the drive that holds ${data.at}.`,
    );
  }
  const reasons = drives.flatMap((drive) => judgeDrive(drive, null).reasons);
  const worst = reasons.find(({ level }) => level === 'bad') ?? reasons[0];
  if (worst === undefined) return passedCheck(check, 'SMART passed');
  const found = reasons.map(({ subject, text }) => (drives.length > 1 ? `${subject}: ${text}` : text)).join(' ');
  return worst.level === 'bad' ? failedCheck(check, found, worst.nextStep) : warningCheck(check, found, worst.nextStep);
}

/** Says what one node's check of the backup destination means for the operator. Pure. */
import { formatDuration } from '../../shared/contract/common/wording.ts';
import {
  type ChecksumComparison,
  compareLogPoints,
  type HistoryFork,
  historyStartUnixMs,
} from '../../shared/contract/services/histories.ts';
import type { LogPoint } from '../../shared/contract/services/archiving.ts';
import {
  type BackupChain,
  type BackupChainCheck,
  MOUNT_SHARE_ADVICE,
  describeLocalDiskRisk,
  type BackupVerificationProblem,
  type BackupVerificationReport,
} from '../../shared/contract/services/verification.ts';

/** `comparison`: how an intact chain compares with the node's log. null: the node may be behind, and has no quorum to ask. */
export type BackupCheckResult =
  | (BackupChainCheck & { readonly isOnOwnDisk: boolean; readonly comparison: ChecksumComparison | null })
  | { readonly kind: 'unreadable'; readonly reason: string };

interface Situation {
  /** The node that has checked. */
  readonly name: string;
  readonly location: string;
  /** What had been sent before the check began. */
  readonly written: { readonly point: LogPoint; readonly by: string };
  /** The chain counts even if no checksum ties it to the node's log. */
  readonly isTrusted: boolean;
}

const NEW_BACKUP = 'The nodes take a new backup automatically. To take it immediately, test the backups.';
const GRANT_ACCESS =
  "Check the mount on that host. If the nodes' user has a different uid on each host, add it to a group that has the same gid on all of them, and give the directory that group and mode 2770. Then test the backups.";
const CHECK_S3 = 'Check that every host reaches the same bucket and may read it. Then test the backups.';

const FORK_CAUSE = 'as happens when hosts are restored from snapshots';
/** A fork raises an alert for this long, enough to reach every receiver. Backups work again by then, so it becomes a warning. */
const FORK_ALERT_MS = 300_000;
const FORK_WARNING_MS = 86_400_000;

/** `testedAtUnixMs`: when an operator last tested the backups, which dismisses the notice. */
export function forkNoticeOf(
  { fork, end }: BackupChain,
  { nowUnixMs, testedAtUnixMs }: { nowUnixMs: number; testedAtUnixMs: number },
): BackupVerificationReport['forkNotice'] {
  const startUnixMs = historyStartUnixMs(end.historyId ?? '');
  const ageMs = nowUnixMs - startUnixMs;
  if (fork === undefined || ageMs >= FORK_WARNING_MS || testedAtUnixMs > startUnixMs) return undefined;
  return {
    text: describeHistoryFork(fork),
    nextStep: `To dismiss this notice, test the backups. Otherwise, it ends after ${formatDuration(FORK_WARNING_MS)}.`,
    isAlert: ageMs < FORK_ALERT_MS,
  };
}

export function describeHistoryFork({ discarded: { revision, untilUnixMs } }: HistoryFork): string {
  return [
    `The cluster returned to an earlier state, ${FORK_CAUSE}, and discarded an archived history that had reached revision ${revision}.`,
    'The nodes took a new backup and kept the old files.',
    `If you need the discarded writes, restore the point in time ${new Date(untilUnixMs).toISOString()} as a new cluster.`,
  ].join(' ');
}

export function backupVerificationProblemOf(
  result: BackupCheckResult,
  situation: Situation,
): BackupVerificationProblem | null {
  const { name, location, written, isTrusted } = situation;
  const isDirectory = location.startsWith('/');
  if (result.kind === 'unreadable')
    return {
      kind: 'unreadable',
      text: `${name} cannot read the backups in ${location}: ${result.reason.replace(/\.$/, '')}.`,
      nextStep: isDirectory ? GRANT_ACCESS : CHECK_S3,
    };
  if ('reason' in result)
    return { kind: result.kind, text: `${name} cannot verify ${location}: ${result.reason}.`, nextStep: NEW_BACKUP };
  if (result.kind === 'intact' && result.comparison === 'differs')
    return {
      kind: 'forked',
      text: `${location} holds a history that the cluster has discarded, ${FORK_CAUSE}. The current data cannot be restored from it yet.`,
      nextStep: NEW_BACKUP,
    };
  if (result.kind === 'empty' || compareLogPoints(result.chain.end, written.point) < 0)
    return written.by === name
      ? { kind: 'broken', text: `The last file that ${name} wrote to ${location} is gone.`, nextStep: NEW_BACKUP }
      : {
          kind: 'notShared',
          text: `${name} does not see the last file that ${written.by} wrote to ${location}: the destination is not shared, or the file was deleted.`,
          nextStep: isDirectory ? MOUNT_SHARE_ADVICE : CHECK_S3,
        };
  if (!isTrusted && !(result.isJoined && result.comparison === 'same'))
    return {
      kind: 'outdated',
      text: `${name} cannot verify ${location}: no running checksum shows that the archive continues the cluster's history.`,
      nextStep: NEW_BACKUP,
    };
  return result.isOnOwnDisk
    ? { kind: 'ownDisk', text: describeLocalDiskRisk(location), nextStep: MOUNT_SHARE_ADVICE }
    : null;
}

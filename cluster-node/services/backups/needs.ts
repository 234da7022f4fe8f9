/** What a cluster's backups need now, and which nodes can do it. Pure: each node computes it from what all of them hold. */
import * as z from 'zod';
import {
  BACKUP_COPIES,
  type BackupMetadata,
  type BackupSettings,
  backupMetadataSchema,
  DEFAULT_BACKUP_RETENTION,
} from '../../shared/contract/services/backups.ts';
import { backupOriginOf } from '../../shared/migrations/backup-files.ts';
import { compareFollowersFirst } from './peer-states.ts';
import { encryptionKeyIdOf } from './receipts.ts';
import { expiredBackups, backupsNewestFirst } from './retention.ts';

/** `copy`: the newest backup to a second host. `send`: to the destination. `spread`: an old backup that lost a host. */
export const backupTasks = ['take', 'send', 'copy', 'spread'] as const;
export type BackupTask = (typeof backupTasks)[number];

/** What a member reports to its peers about its backups. */
export const backupInventorySchema = z.object({
  memberSlot: z.number().int(),
  leads: z.boolean(),
  /** Revision of the duties that the member follows. */
  revision: z.number(),
  backups: z.array(backupMetadataSchema),
  /** The time of the newest backup that the member knows to be at that revision's destination. */
  sentUnixMs: z.number(),
  /** The member that has sent that backup, if the folder was on its host's own disk. */
  ownDiskOf: z.number().int().optional(),
  doing: z.string().nullable(),
  /** Why the member's last attempt has failed, by task. */
  failures: z.record(z.string(), z.string()),
});
export type BackupInventory = z.infer<typeof backupInventorySchema>;

export interface BackupPolicy extends BackupSettings {
  readonly everyMs: number;
  readonly revision: number;
  readonly generationId?: string;
  /** A backup up to this time is not enough: the archived log cannot continue it, or its definition is outdated. */
  readonly wantedAfterUnixMs?: number | null;
}

export interface DueBackupTask {
  /** The members that can do the task, in the order in which they try. */
  readonly by: readonly BackupInventory[];
  /** The backups that may be copied. */
  readonly backups: readonly BackupMetadata[];
}

export interface BackupSurvey {
  /** One inventory for each voter that answers. */
  readonly holdings: readonly BackupInventory[];
  readonly voters: number;
  readonly nowUnixMs: number;
}

export function hasBackup({ backups }: BackupInventory, { name }: BackupMetadata): boolean {
  return backups.some((one) => one.name === name);
}

/** Intervals count from 1970, so six hours begin at 0, 6, 12 and 18 o'clock UTC. */
export function nextDueUnixMs(lastUnixMs: number, everyMs: number): number {
  return (Math.floor(lastUnixMs / everyMs) + 1) * everyMs;
}

/** A backup no longer counts once the keys or the generation have changed. */
export function matchesBackupPolicy(note: BackupMetadata, { recipients, generationId }: BackupPolicy): boolean {
  const keyId = encryptionKeyIdOf(recipients);
  const origin = backupOriginOf(note, { keyId, generationId });
  return origin.keyId === keyId && origin.generationId === generationId;
}

export function dueBackupTasks(
  { holdings, voters, nowUnixMs }: BackupSurvey,
  policy: BackupPolicy,
): Partial<Record<BackupTask, DueBackupTask>> {
  const all = backupsNewestFirst(
    holdings.flatMap(({ backups }) => backups),
    nowUnixMs,
  );
  const newest = all.find((one) => matchesBackupPolicy(one, policy));
  // A node with outdated settings might not encrypt, or might send to a former destination.
  const latest = Math.max(...holdings.map(({ revision }) => revision));
  const able = holdings.filter(({ revision }) => revision === latest).sort(compareFollowersFirst);
  const isDue =
    newest === undefined ||
    nowUnixMs >= nextDueUnixMs(newest.createdAtUnixMs, policy.everyMs) ||
    newest.createdAtUnixMs <= (policy.wantedAfterUnixMs ?? 0);
  const take = isDue && { take: { by: able, backups: [] } };
  if (newest === undefined) return { ...take };
  const isAlone = (backup: BackupMetadata) =>
    holdings.filter((one) => hasBackup(one, backup)).length < Math.min(BACKUP_COPIES, holdings.length);
  const lacking = (backups: BackupMetadata[]): DueBackupTask => ({
    by: able.filter((one) => backups.some((backup) => !hasBackup(one, backup))),
    backups,
  });
  const expired = expiredBackups(all, policy.keep ?? DEFAULT_BACKUP_RETENTION, nowUnixMs);
  // Do not spread backups while a voter is unreachable, because that voter still has its copies.
  const lone = holdings.length < voters ? [] : all.filter((one) => !expired.has(one.name) && isAlone(one));
  const older = lone.filter((one) => one !== newest);
  const isSent = policy.store === undefined || able.some(({ sentUnixMs }) => sentUnixMs >= newest.createdAtUnixMs);
  return {
    ...take,
    ...(!isSent && { send: { by: able.filter((one) => hasBackup(one, newest)), backups: [] } }),
    ...(isAlone(newest) && { copy: lacking([newest]) }),
    ...(older.length > 0 && { spread: lacking(older) }),
  };
}

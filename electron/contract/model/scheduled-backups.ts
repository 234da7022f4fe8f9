/** Backups that the nodes take by themselves: their settings as people type them, and where they are. */
import * as z from 'zod';
import type { ClusterSettings } from '../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import {
  formatDuration,
  formatList,
  pluralizeWithCommas,
  roundDuration,
} from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  type BackupSettings,
  backupMetadataSchema,
  backupReportSchema,
  backupSettingsSchema,
  backupDestinationSchema,
  DEFAULT_BACKUP_RETENTION,
  type BackupSettingsSummary,
  summarizeBackupSettings,
  backupSettingsSummarySchema,
  type BackupRetention,
  backupRetentionSchema,
  formatBackupDestination,
  s3DestinationSchema,
} from '../../../cluster-node/shared/contract/services/backups.ts';
import {
  type RestoreGap,
  type RestorablePeriod,
  restorableRangesSchema,
} from '../../../cluster-node/shared/contract/services/periods.ts';

/** `everyMs` null: off, and then there is no `handling`. */
const backupScheduleSchema = z.object({
  everyMs: z.number().nullable(),
  handling: backupSettingsSummarySchema.optional(),
});
export type BackupSchedule = z.infer<typeof backupScheduleSchema>;

/** The data that would be lost if all hosts were lost now. */
const dataAtRiskSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('everything'),
    cause: z.enum(['noStore', 'ownDisk', 'nothingSent']),
    /** The hosts that are known to have the directory on their own disk. */
    hosts: z.array(z.string()).optional(),
  }),
  /** The destination has all writes up to this time (host clock). `revisions`: how many came later; null: unknown. */
  z.object({
    kind: z.literal('since'),
    sinceUnixMs: z.number(),
    revisions: z.number().nullable(),
    /** The node that has verified the files from a host other than the writer's. */
    verified: z.object({ by: z.string(), atUnixMs: z.number() }).optional(),
    /** Why no node can verify the files. */
    unverified: z.literal('singleNode').optional(),
  }),
  z.object({
    kind: z.literal('unknown'),
    cause: z.enum(['notVerifiedYet', 'verificationFailed', 'rehearsalFailed']).optional(),
  }),
]);
export type DataAtRisk = z.infer<typeof dataAtRiskSchema>;

/** A cluster's scheduled backups. `lastAtUnixMs` is on a host's clock, and missing while it is unknown. */
export const backupsViewSchema = backupReportSchema
  .pick({ lastAtUnixMs: true, trouble: true })
  .partial()
  .extend({
    /** The desired settings. */
    settings: backupSettingsSchema,
    /**
     * The schedules in effect, with their nodes' names. If no node reports: the last applied schedule, without names.
     */
    inEffect: z.array(backupScheduleSchema.extend({ nodes: z.array(z.string()) })),
    /** The desired schedule, if a node follows a different one. */
    notApplied: backupScheduleSchema.optional(),
    /** The last backup went to a folder on this host's own disk. */
    ownDiskOfHost: z.string().optional(),
    /** A problem that a node has found with the destination. If it persists, it is reported as `trouble`. */
    problem: z.object({ text: z.string(), nextStep: z.string() }).optional(),
    /** Says that the archive has recently forked, or why expired backups are still at the destination. */
    warning: z.string().optional(),
    loss: dataAtRiskSchema,
    /** A node reports that log archiving is on. */
    isLogSent: z.boolean().optional(),
  });
export type BackupsView = z.infer<typeof backupsViewSchema>;

const secretKeySchema = z.string().min(1).max(1024);
const sessionTokenSchema = z
  .string()
  .trim()
  .regex(/^[!-~]{1,16384}$/, 'specify only the session token, on one line');

export const s3LoginSchema = s3DestinationSchema
  .omit({ kind: true, url: true, sse: true, sseKmsKeyId: true })
  .extend({ secretKey: secretKeySchema, sessionToken: sessionTokenSchema.optional() });
export type S3Login = z.input<typeof s3LoginSchema>;

/** An absent setting stays as it is, and null removes it. */
export const backupSettingsChangeSchema = z.object({
  keep: backupRetentionSchema.nullish(),
  recipients: backupSettingsSchema.shape.recipients.nullish(),
  store: backupDestinationSchema.nullish(),
  /** For S3. Absent: keeps the current key, if endpoint and access key stay the same. */
  secretKey: secretKeySchema.optional(),
  /** For a temporary login. Absent: keeps the current token, if the secret key stays the same too. */
  sessionToken: sessionTokenSchema.optional(),
});
export type BackupSettingsChange = z.infer<typeof backupSettingsChangeSchema>;

const scheduledBackupSchema = backupMetadataSchema.extend({
  /** The backup has writes that the cluster has discarded in a fork. */
  isDiscarded: z.literal(true).optional(),
  /** The location of the backup's first copy. */
  path: z.string(),
  copies: z.array(
    z.object({
      kind: z.enum(['host', 'folder', 's3']),
      /** `HOST:/PATH`, a URL, or a path on the engine's computer. */
      location: z.string(),
      /** Name of the host through which the copy is read. */
      host: z.string().nullable(),
    }),
  ),
});
export type ScheduledBackup = z.infer<typeof scheduledBackupSchema>;

export const scheduledBackupsSchema = z.object({
  /** Newest first. */
  backups: z.array(scheduledBackupSchema),
  /** Locations that could not be read. They may hold more backups. */
  unknown: z.array(z.object({ place: z.string(), reason: z.string() })),
  /** What can be restored from the destinations alone. */
  ...restorableRangesSchema.shape,
});
export type ScheduledBackups = z.infer<typeof scheduledBackupsSchema>;

export const RETENTION_FORMATS = 'hours, days and weeks, such as 24h,7d,4w';

/** null: the text is not as `RETENTION_FORMATS` says. A unit that is left out keeps none. */
export function parseRetention(text: string): BackupRetention | null {
  const [whole, hours = 0, days = 0, weeks = 0] =
    /^(?:(\d+)h)?,?(?:(\d+)d)?,?(?:(\d+)w)?$/.exec(text.replaceAll(' ', '').toLowerCase()) ?? [];
  if (whole === undefined || !/\d/.test(whole)) return null;
  return (
    backupRetentionSchema.safeParse({ hours: Number(hours), days: Number(days), weeks: Number(weeks) }).data ?? null
  );
}

export function formatRetention({ hours, days, weeks }: BackupRetention = DEFAULT_BACKUP_RETENTION): string {
  return `${hours}h,${days}d,${weeks}w`;
}

/** Such as "keeping 24 hourly, 7 daily and 4 weekly, encrypted, destination /mnt/backups". */
export function describeBackupSettings(settings: BackupSettings): string {
  return `${describeHandling(summarizeBackupSettings(settings))}${describeServerEncryption(settings)}`;
}

/** Such as "Backups of orders are encrypted, and are sent to /mnt/backups. Synod keeps 7 daily backups." */
export function backupSettingsSentences(cluster: string, settings: BackupSettings): string {
  const { keep, isEncrypted, location } = summarizeBackupSettings(settings);
  const where =
    location === null ? 'stay on the hosts' : `are sent to ${location}${describeServerEncryption(settings)}`;
  return `Backups of ${cluster} are ${isEncrypted ? '' : 'not '}encrypted, and ${where}. Synod keeps ${describeKeep(keep)} backups.`;
}

function describeServerEncryption({ store }: BackupSettings): string {
  return store?.kind === 's3' && store.sse ? ` with server-side encryption (${store.sse})` : '';
}

function describeKeep({ hours, days, weeks }: BackupRetention = DEFAULT_BACKUP_RETENTION): string {
  const kept = Object.entries({ hourly: hours, daily: days, weekly: weeks }).filter(([, count]) => count > 0);
  return kept.length === 0 ? 'only the newest' : formatList(kept.map(([age, count]) => `${count} ${age}`));
}

function describeHandling({ keep, isEncrypted, location }: BackupSettingsSummary): string {
  const where = location === null ? 'on the hosts only' : `destination ${location}`;
  return `keeping ${describeKeep(keep)}, ${isEncrypted ? 'encrypted' : 'not encrypted'}, ${where}`;
}

/** Such as "every 6 h, keeping 7 daily, encrypted, destination /mnt/backups". */
export function describeBackupSchedule({ everyMs, handling }: BackupSchedule): string {
  return everyMs !== null && handling ? `every ${formatDuration(everyMs)}, ${describeHandling(handling)}` : 'off';
}

/** Describes the schedules in effect. If the nodes follow different schedules, names the nodes of each. */
export function describeActiveBackupSchedule({ inEffect }: BackupsView): string {
  return inEffect
    .map((one) => `${describeBackupSchedule(one)}${inEffect.length > 1 ? ` (${formatList(one.nodes)})` : ''}`)
    .join('; ');
}

export function takesBackups({ inEffect }: BackupsView): boolean {
  return inEffect.some(({ everyMs }) => everyMs !== null);
}

const WHY_EVERYTHING = {
  noStore: 'no backups are stored off-host',
  ownDisk: "the backup directory is on a host's own disk",
  nothingSent: 'the destination has no backup of this data yet',
};

const WHY_UNKNOWN = {
  notReported: 'no node reports how much is archived',
  notVerifiedYet: 'the backup destination has not been verified yet',
  verificationFailed: 'the backup destination has failed verification',
  rehearsalFailed: 'a restore rehearsal found damaged or missing files, and no newer backup is verified',
};

const timeSince = (unixMs: number, nowUnixMs: number) =>
  formatDuration(Math.max(1000, roundDuration(nowUnixMs - unixMs)));

/** The text that completes the phrase "data at risk if all hosts are lost:". */
export function describeDataAtRisk(loss: DataAtRisk, nowUnixMs: number): string {
  if (loss.kind === 'unknown') return `an unknown amount, because ${WHY_UNKNOWN[loss.cause ?? 'notReported']}`;
  if (loss.kind === 'everything')
    return `all data that you have not backed up manually, because ${WHY_EVERYTHING[loss.cause]}${loss.hosts ? ` (${loss.hosts.join(', ')})` : ''}`;
  const { verified, revisions } = loss;
  const cost = describeCost(loss, nowUnixMs);
  if (verified) return `${cost} (verified by ${verified.by} ${timeSince(verified.atUnixMs, nowUnixMs)} ago)`;
  const sent = revisions === 0 ? 'every change was sent' : `at least ${cost}`;
  return `an unverified amount (${sent}), because a cluster with one node has no second host to check the backup destination`;
}

function describeCost({ sinceUnixMs, revisions }: Extract<DataAtRisk, { kind: 'since' }>, nowUnixMs: number): string {
  if (revisions === 0) return 'no key changes';
  const last = `the last ${timeSince(sinceUnixMs, nowUnixMs)}`;
  if (revisions === null) return `writes from ${last}`;
  return `${pluralizeWithCommas(revisions, 'revision')}, written in ${last}`;
}

export const ENABLE_ARCHIVING_ADVICE =
  'Enable “Record changes” to archive the log to the backup destination, with a delay of at most one minute.';

/** Whether log archiving lacks only the setting `recordChanges`. */
export function couldArchiveLog({
  backups,
  settings,
}: {
  backups: BackupsView;
  settings?: ClusterSettings | undefined;
}): boolean {
  if (settings?.recordChanges || backups.isLogSent) return false;
  return takesBackups(backups) && backups.settings.store !== undefined;
}

/** The text that is shown after a period's revisions. */
export function restorablePeriodSuffix(period: RestorablePeriod): string {
  return `${period.generation > 1 ? `, generation ${period.generation}` : ''}${describeRestoreCaveats(period)}`;
}

export function describeRestoreCaveats({
  isDiscarded,
  isUnverified,
}: Pick<RestorablePeriod, 'isDiscarded' | 'isUnverified'>): string {
  return `${isDiscarded ? ', discarded history' : ''}${isUnverified ? ', unverified' : ''}`;
}

export function describeRestoreGap({ cause, to }: RestoreGap): string {
  if (cause === 'newGeneration') return 'a restore or a recovery started a new generation';
  return to === null ? 'part of the log is missing, and there is no later backup yet' : 'part of the log is missing';
}

/** Such as "db1, db2, S3". */
export function describeBackupCopies({ copies }: Pick<ScheduledBackup, 'copies'>): string {
  const names = copies.map(({ kind, host }) => (kind === 'host' ? host : kind === 's3' ? 'S3' : 'directory'));
  return [...new Set(names)].join(', ');
}

/** Says which off-host backups remain. It is shown after the notice that the backups on the hosts will be deleted. */
export function describeOffHostBackups({ settings: { store }, inEffect, ownDiskOfHost, problem }: BackupsView): string {
  if (store === undefined) return 'There is no off-host copy.';
  const stay = `The backups in ${formatBackupDestination(store)} are kept`;
  if (ownDiskOfHost !== undefined) return `${stay}, but that directory is on ${ownDiskOfHost}'s own disk.`;
  if (problem !== undefined) return `${stay}, but may not be restorable: ${problem.text}`;
  const isUsed = inEffect.some(({ handling }) => handling?.location === formatBackupDestination(store));
  return isUsed ? `${stay}.` : `${stay}, but no node sends new backups there.`;
}

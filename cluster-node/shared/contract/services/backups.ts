/**
 * Backups that the nodes take by themselves. How often is a setting of the cluster (`backupEveryMs`). What is kept, who
 * can read it and where it goes is one of its duties.
 */
import * as z from 'zod';
import { tryParseJson } from '../common/parse-json.ts';
import { caBundleSchema } from '../cluster/authorities.ts';
import { generationIdSchema } from '../cluster/generation.ts';
import { historyForkSchema } from './histories.ts';
import { logPointSchema } from './archiving.ts';
import { encryptionKeyIdSchema, backupVerificationReportSchema } from './verification.ts';
import { stringOf } from '../common/string-kinds.ts';

/** In a node's data folder. */
export const BACKUP_FOLDER = 'backups';
/** The number of nodes that keep each backup. */
export const BACKUP_COPIES = 2;
/** Name of the duties' secret that holds the secret key for S3. */
export const S3_KEY_SECRET_NAME = 'backups/s3';
/** Name of the secret that holds the session token of a temporary login. */
export const S3_TOKEN_SECRET_NAME = 'backups/s3-token';
export const DEFAULT_S3_REGION = 'us-east-1';

const kept = z.number().int().min(0).max(1000);
/** The numbers of hourly, daily and weekly backups to keep. */
export const backupRetentionSchema = z.object({ hours: kept, days: kept, weeks: kept });
export type BackupRetention = z.infer<typeof backupRetentionSchema>;
export const DEFAULT_BACKUP_RETENTION: BackupRetention = { hours: 24, days: 7, weeks: 4 };

export const ageRecipientsSchema = z
  .array(stringOf('safe').regex(/^age1[a-z0-9]{58,2000}$/, 'specify an age public key, which starts with "age1"'))
  .max(16);

const PLAIN_NAMES = '(/[A-Za-z0-9_][A-Za-z0-9._-]*)+';
const ANY_HOST = '([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:]+\\])';
const BUCKET_HOST = '[A-Za-z0-9-]{3,}(\\.[A-Za-z0-9-]+)*\\.[A-Za-z][A-Za-z0-9-]*';
const PORT = '(:\\d{1,5})?';

export const folderDestinationSchema = z.object({
  kind: z.literal('folder'),
  path: stringOf('name')
    .max(200)
    .regex(new RegExp(`^${PLAIN_NAMES}$`), 'specify an absolute path of letters, digits, ".", "_" and "-"'),
});

/** The values of the header `x-amz-server-side-encryption`. */
export const S3_ENCRYPTION_ALGORITHMS = ['AES256', 'aws:kms', 'aws:kms:dsse'] as const;

export const s3DestinationSchema = z.object({
  kind: z.literal('s3'),
  /** Endpoint, bucket and prefix. Without a path, the host's name must begin with the bucket. */
  url: stringOf('address')
    .max(500)
    .regex(
      new RegExp(`^https?://(${ANY_HOST}${PORT}${PLAIN_NAMES}|${BUCKET_HOST}${PORT})$`),
      'specify https://HOST[:PORT]/BUCKET[/PREFIX] or https://BUCKET.HOST[/PREFIX], with letters, digits, ".", "_" and "-"',
    ),
  region: stringOf('safe')
    .regex(/^[A-Za-z0-9_-]{1,64}$/, 'specify a region such as eu-central-1')
    .default(DEFAULT_S3_REGION),
  accessKey: z.string().regex(/^[!-~]{1,256}$/, 'specify an access key ID'),
  /** PEM. Missing: the public authorities. */
  ca: caBundleSchema.trim().includes('-----BEGIN', 'specify certificates in PEM format').optional(),
  /** The server-side encryption that uploads request. Missing: the bucket's default. */
  sse: z.enum(S3_ENCRYPTION_ALGORITHMS).optional(),
  sseKmsKeyId: z
    .string()
    .regex(/^[!-~]{1,2048}$/, 'specify the ID, alias or ARN of a KMS key')
    .optional(),
});

/** Where backups are stored outside the cluster's hosts. */
export const backupDestinationSchema = z.discriminatedUnion('kind', [folderDestinationSchema, s3DestinationSchema]);
export type BackupDestination = z.infer<typeof backupDestinationSchema>;

export const backupSettingsSchema = z.object({
  /** Missing: `DEFAULT_BACKUP_RETENTION`. */
  keep: backupRetentionSchema.optional(),
  /** Public keys of age. Missing: backups are not encrypted. */
  recipients: ageRecipientsSchema.min(1).optional(),
  store: backupDestinationSchema.optional(),
});
export type BackupSettings = z.infer<typeof backupSettingsSchema>;

export function formatBackupDestination(store: BackupDestination): string {
  return store.kind === 'folder' ? store.path : store.url;
}

/** The settings without keys and certificates, small enough for each sample. */
export const backupSettingsSummarySchema = z.object({
  keep: backupRetentionSchema,
  isEncrypted: z.boolean(),
  location: z.string().nullable(),
});
export type BackupSettingsSummary = z.infer<typeof backupSettingsSummarySchema>;

export function summarizeBackupSettings({
  keep = DEFAULT_BACKUP_RETENTION,
  recipients,
  store,
}: BackupSettings = {}): BackupSettingsSummary {
  return { keep, isEncrypted: recipients !== undefined, location: store ? formatBackupDestination(store) : null };
}

const NAME = /^([a-z0-9-]{1,32})\.(c-[a-z0-9]{8})\.(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(\.\d{3})Z\.backup(\.age)?$/;

/** What the name of a scheduled backup says, such as `orders.c-k3x9q2ab.20261126T120000.000Z.backup.age`. */
export type ParsedBackupName = Pick<
  BackupMetadata,
  'name' | 'clusterName' | 'clusterId' | 'createdAtUnixMs' | 'isEncrypted'
>;

export function backupName({
  clusterName,
  clusterId,
  createdAtUnixMs,
  isEncrypted,
}: Omit<ParsedBackupName, 'name'>): string {
  const time = new Date(createdAtUnixMs).toISOString().replaceAll(/[-:]/g, '');
  return `${clusterName}.${clusterId}.${time}.backup${isEncrypted ? '.age' : ''}`;
}

/** null: this is not the name of a scheduled backup. */
export function parseBackupName(name: string): ParsedBackupName | null {
  const [, clusterName = '', clusterId = '', year, month, day, hour, minute, second, ms, age] = NAME.exec(name) ?? [];
  const createdAtUnixMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}${ms}Z`);
  if (Number.isNaN(createdAtUnixMs)) return null;
  return { name, clusterName, clusterId, createdAtUnixMs, isEncrypted: age !== undefined };
}

/** Appended to a backup's name to form the name of its metadata file. */
export const BACKUP_METADATA_SUFFIX = '.json';

/**
 * Describes a backup, even an encrypted one. It is written after the backup was read back, so its presence marks a good
 * backup.
 */
export const backupMetadataSchema = z.object({
  name: z.string().regex(NAME),
  clusterName: z.string().regex(/^[a-z0-9][a-z0-9-]{0,31}$/),
  clusterId: z.string().regex(/^c-[a-z0-9]{8}$/),
  nodeName: z.string().regex(/^[a-z0-9][a-z0-9-]{0,31}$/),
  createdAtUnixMs: z.number().min(0).max(8e15),
  isEncrypted: z.boolean(),
  revision: z.number().int().min(1),
  /** The backup's position in the log, so that archived segments can continue it. Missing: not recorded. */
  slot: z.number().int().min(0).optional(),
  generationId: generationIdSchema.optional(),
  /** The running checksum after the backup's slot. Missing: not recorded. */
  checksum: z.number().optional(),
  /** Only at the destination, in a history that began with a fork. `generationId` is then the ID of that history. */
  fork: historyForkSchema.optional(),
  /** The keys that the backup is encrypted to. Missing: not recorded. */
  keyId: encryptionKeyIdSchema.optional(),
  /** The number of revocations in the backup's definition. Missing: none, or not recorded. */
  revocations: z.number().int().optional(),
  /** The nodes took the backup because the destination's files before it had failed their verification. */
  isRepair: z.literal(true).optional(),
  /** Only at the destination: the member slot of the node that has sent it there. */
  sentBy: z.number().int().optional(),
  /** Only at the destination: the retention policy that was applied there after its upload. */
  prunedBy: backupRetentionSchema.optional(),
  snapshotBytes: z.number().int().min(1),
  fileBytes: z.number().int().min(1),
  fileSha256: z.string().regex(/^[0-9a-f]{64}$/),
});
export type BackupMetadata = z.infer<typeof backupMetadataSchema>;

/** How a copy of a backup differs from its metadata. null: they match. */
export function backupCopyMismatch(
  copy: Pick<BackupMetadata, 'fileBytes' | 'fileSha256'>,
  note: typeof copy,
): string | null {
  if (copy.fileBytes < note.fileBytes) return `it is truncated after ${copy.fileBytes} of ${note.fileBytes} bytes`;
  return copy.fileSha256 === note.fileSha256 ? null : 'it is damaged: its SHA-256 does not match';
}

/** null: the text is not valid metadata. */
export function parseBackupMetadata(text: string): BackupMetadata | null {
  return tryParseJson(backupMetadataSchema, text);
}

const troubleSchema = z.object({
  condition: z.enum(['backupFailed', 'backupOverdue']).catch('backupFailed'),
  text: z.string(),
  nextStep: z.string(),
});
export type BackupProblem = z.infer<typeof troubleSchema>;

const archivingReportSchema = z.object({
  /** The report with the highest version is the newest. */
  version: z.number(),
  /** The latest point that the destination can restore. null: there is none in this generation. Missing: unknown. */
  restorable: logPointSchema.nullish(),
  trouble: troubleSchema.nullable(),
});
export type ArchivingReport = z.infer<typeof archivingReportSchema>;

/** What one node knows of the whole cluster's scheduled backups. */
export const backupReportSchema = z.object({
  /** When the last good backup began. null: the node knows of none. */
  lastAtUnixMs: z.number().nullable(),
  trouble: troubleSchema.nullable(),
  /** When the node last compared its backups with a quorum, and whether no work was left then. */
  lookedAtUnixMs: z.number(),
  isSettled: z.boolean(),
  /** The schedule that this node follows. */
  everyMs: z.number(),
  handling: backupSettingsSummarySchema,
  /** The member that last wrote to the destination folder, if that folder was on its host's local disk. */
  ownDiskOf: z.number().int().optional(),
  /** When the node last pruned the destination, and why expired backups are still there. */
  pruning: z.object({ atUnixMs: z.number(), warning: z.string().optional() }).optional(),
  /** The newest backup known to be at the destination. It has a `revision` only if it is of this generation. */
  sent: z.object({ atUnixMs: z.number(), revision: z.number().optional() }).optional(),
  /** Present only while log archiving is on. */
  log: archivingReportSchema.optional(),
  /** Only with a destination. */
  verification: backupVerificationReportSchema.optional(),
});
export type BackupReport = z.infer<typeof backupReportSchema>;
/** The report without the node's settings. */
export type BackupFindings = Omit<BackupReport, 'everyMs' | 'handling'>;

/** What opens an incident and sends an alert: a failure, or else a recent fork. */
export function backupAlertIn(reports: readonly BackupFindings[]): BackupProblem | null {
  const notice = reports.map(({ verification }) => verification?.forkNotice).find((one) => one?.isAlert);
  const ofFork = notice && ({ condition: 'backupFailed', text: notice.text, nextStep: notice.nextStep } as const);
  return backupProblemIn(reports) ?? ofFork ?? null;
}

/**
 * The cluster's current backup problem. A node's problem is ignored if another node knows of a later backup, or has
 * since found that all is well.
 */
export function backupProblemIn(reports: readonly BackupFindings[]): BackupProblem | null {
  const isOutdated = ({ trouble, lastAtUnixMs, lookedAtUnixMs }: BackupFindings) =>
    reports.some((other) =>
      trouble?.condition === 'backupOverdue'
        ? (other.lastAtUnixMs ?? 0) > (lastAtUnixMs ?? 0)
        : other.isSettled && other.lookedAtUnixMs >= lookedAtUnixMs,
    );
  const ofBackups = reports.find((report) => report.trouble !== null && !isOutdated(report))?.trouble;
  // A node that has just started, or has had no quorum, does not know yet that log archiving is behind.
  const logs = reports.flatMap(({ log }) => log ?? []);
  const timeOf = ({ restorable }: ArchivingReport) => restorable?.untilUnixMs ?? 0;
  const isPassed = (late: ArchivingReport) =>
    logs.some((other) => other.trouble === null && timeOf(other) > timeOf(late));
  const ofLog = logs.find((log) => log.trouble !== null && !isPassed(log))?.trouble;
  const problem = reports.map(({ verification }) => verification?.problem).find((one) => one?.isLasting);
  return (
    ofBackups ??
    ofLog ??
    (problem ? { condition: 'backupFailed', text: problem.text, nextStep: problem.nextStep } : null)
  );
}

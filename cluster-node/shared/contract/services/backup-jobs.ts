/**
 * The jobs of `synod-node backup`, which nodes and consoles run. The first line of its standard input is the job, so
 * secrets are in no argument. It ends with 0 and the result on standard output, or with the reason on standard error.
 */
import * as z from 'zod';
import { generationIdSchema } from '../cluster/generation.ts';
import { tryParseJson } from '../common/parse-json.ts';
import {
  type BackupDestination,
  backupMetadataSchema,
  backupRetentionSchema,
  S3_KEY_SECRET_NAME,
  S3_TOKEN_SECRET_NAME,
  s3DestinationSchema,
} from './backups.ts';
import type { DutiesFile } from './duties.ts';
import { historyForkSchema } from './histories.ts';
import { proxyWithLoginOf, proxyWithLoginSchema } from './outbound.ts';
import { segmentChecksumsSchema, archivedSegmentNameSchema, archivedSegmentSchema } from './segments.ts';
import { logPointSchema, archiveHeadsSchema } from './archiving.ts';
import { backupChainSchema, encryptionKeyIdSchema } from './verification.ts';
import { clusterDefinitionSchema } from './definition.ts';

const destinationWithLoginSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('folder'), path: z.string() }),
  s3DestinationSchema.extend({
    secretKey: z.string().min(1),
    sessionToken: z.string().optional(),
    proxy: proxyWithLoginSchema.optional(),
  }),
]);
/** A backup destination with its credentials. */
export type DestinationWithLogin = z.infer<typeof destinationWithLoginSchema>;

/** A missing secret key is empty. */
export function destinationWithLogin(store: BackupDestination, file: DutiesFile | null): DestinationWithLogin {
  if (store.kind !== 's3') return store;
  const { [S3_KEY_SECRET_NAME]: secretKey = '', [S3_TOKEN_SECRET_NAME]: sessionToken } = file?.secrets ?? {};
  return { ...store, secretKey, sessionToken, proxy: proxyWithLoginOf(file) };
}

/** The setting that would fix a failure of the destination. A job reports it through its exit code. */
export const missingBackupSettingSchema = z.enum(['ca', 'login', 'route', 'proxy']);
export type MissingBackupSetting = z.infer<typeof missingBackupSettingSchema>;
const LACK_EXIT_CODES: Readonly<Record<MissingBackupSetting, number>> = { ca: 80, login: 81, route: 82, proxy: 83 };

export class StoreError extends Error {
  readonly lack: MissingBackupSetting | undefined;

  constructor(message: string, lack: MissingBackupSetting | undefined) {
    super(message);
    this.lack = lack;
  }
}

/** Also checks the error's causes. */
export function missingBackupSettingOf(error: unknown): MissingBackupSetting | undefined {
  if (error instanceof StoreError) return error.lack;
  return error instanceof Error ? missingBackupSettingOf(error.cause) : undefined;
}

export function backupJobExitCodeOf(error: unknown): number {
  const lack = missingBackupSettingOf(error);
  return lack === undefined ? 1 : LACK_EXIT_CODES[lack];
}

export function backupJobErrorOf(said: string, exitCode: number | null): StoreError {
  return new StoreError(
    said,
    missingBackupSettingSchema.options.find((lack) => LACK_EXIT_CODES[lack] === exitCode),
  );
}

const unreadableBackupSchema = z.object({ unread: backupMetadataSchema.shape.name, reason: z.string() });
/** A backup whose metadata could not be read. */
export type UnreadableBackup = z.infer<typeof unreadableBackupSchema>;

export function parseUnreadableBackups(printed: string): UnreadableBackup[] {
  return printed.split('\n').flatMap((line) => tryParseJson(unreadableBackupSchema, line) ?? []);
}

/** The ends of a generation's current history at the destination. */
export const archiveExtentSchema = archiveHeadsSchema.extend({
  fork: historyForkSchema.optional(),
  /** The ends of the history's last files, in the order of their slots. */
  points: z.array(logPointSchema),
  /** The end of a file whose slots a later segment continues, but with a different checksum. */
  abandoned: logPointSchema.optional(),
  /** A file was skipped because of this error, which may not recur. */
  readError: z.string().optional(),
});
export type ArchiveExtent = z.infer<typeof archiveExtentSchema>;

/** The node's own backups, on the disk of its log. */
const own = { folder: z.string(), keepFreeBytes: z.number() };

export const backupJobSchema = z.discriminatedUnion('kind', [
  /**
   * A snapshot follows the job on standard input. Prints the metadata, which the node writes itself, because only the
   * node knows whether the snapshot was complete.
   */
  z.object({
    kind: z.literal('take'),
    ...own,
    about: backupMetadataSchema.omit({ snapshotBytes: true, fileBytes: true, fileSha256: true }),
    nodeVersion: z.string(),
    slot: z.number(),
    /** A backup without a definition is better than none. */
    definition: clusterDefinitionSchema.optional().catch(undefined),
    recipients: z.array(z.string()),
  }),
  /** Gets a backup from another member. */
  z.object({
    kind: z.literal('copy'),
    ...own,
    note: backupMetadataSchema,
    peer: z.object({ nodeId: z.string(), address: z.string(), peerPort: z.number() }),
    tls: z.object({ ca: z.string(), cert: z.string(), key: z.string() }),
  }),
  /**
   * Uploads the listed backups that the destination lacks and would keep, then prunes it. Prints why pruning failed.
   */
  z.object({
    kind: z.literal('send'),
    ...own,
    clusterId: z.string(),
    notes: z.array(backupMetadataSchema),
    store: destinationWithLoginSchema,
    keep: backupRetentionSchema,
  }),
  /** The segment's bytes follow the job, as one file of formats/file-stream.ts. */
  z.object({
    kind: z.literal('sendPiece'),
    ...own,
    piece: archivedSegmentSchema,
    /** The segment follows a backup, not another segment. */
    isFirst: z.boolean(),
    /** The sender's member slot, for the receipt. */
    sentBy: z.number().int(),
    link: segmentChecksumsSchema,
    recipients: z.array(z.string()),
    store: destinationWithLoginSchema,
  }),
  /** Prints `ArchiveExtent`. Segments before the given time can be skipped. */
  z.object({
    kind: z.literal('findEnds'),
    store: destinationWithLoginSchema,
    generationId: generationIdSchema,
    sinceUnixMs: z.number(),
    /** If the newest backup's metadata cannot be read, an older backup is used. */
    skipsUnreadable: z.boolean().optional(),
    /** Prints the points of all histories up to this slot instead, to find where a new history has forked from them. */
    sharedUpTo: z.number().optional(),
  }),
  /** Prints `BackupChainCheck`. For files in the chain `known`, it checks only their existence and size. */
  z.object({
    kind: z.literal('checkChain'),
    folder: own.folder,
    store: destinationWithLoginSchema,
    generationId: generationIdSchema,
    keyId: encryptionKeyIdSchema,
    known: backupChainSchema.nullable(),
    /** Also finds out what is mounted at the destination. */
    checksMount: z.boolean(),
  }),
  /** Prints a backup's metadata or an `UnreadableBackup` on each line. `clusterId` null: all clusters. */
  z.object({ kind: z.literal('list'), store: destinationWithLoginSchema, clusterId: z.string().nullable() }),
  /** Prints a backup. */
  z.object({ kind: z.literal('read'), store: destinationWithLoginSchema, name: backupMetadataSchema.shape.name }),
  /** Lists the cluster's segments (formats/segment-listing.ts). */
  z.object({
    kind: z.literal('listPieces'),
    store: destinationWithLoginSchema,
    clusterId: backupMetadataSchema.shape.clusterId,
    withSizes: z.boolean().optional(),
  }),
  /** Prints the segments in order (formats/file-stream.ts), and fails when it reaches an unreadable segment. */
  z.object({
    kind: z.literal('readPieces'),
    store: destinationWithLoginSchema,
    names: z.array(archivedSegmentNameSchema),
  }),
]);
export type BackupJob = z.infer<typeof backupJobSchema>;
export type BackupJobOf<Kind extends BackupJob['kind']> = Extract<BackupJob, { kind: Kind }>;

export function encodeBackupJob(job: BackupJob): string {
  return `${JSON.stringify(job)}\n`;
}

/** Names the socket through which a node sends to a folder. Unset: the node starts that job itself. */
export const BACKUP_SENDER_SOCKET_VARIABLE = 'SYNOD_SENDER';

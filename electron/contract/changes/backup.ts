/** Backups of clusters. They are verified and restored as files on the engine's computer. */
import * as z from 'zod';
import { ageRecipientsSchema } from '../../../cluster-node/shared/contract/services/backups.ts';
import { call, ownData } from '../model/call.ts';
import { newClusterRequestSchema } from './clusters.ts';
import { clusterIdSchema, nameSchema, nodeIdSchema } from '../model/model.ts';
import { operationStartedSchema } from '../state/operations.ts';
import { s3LoginSchema, scheduledBackupsSchema } from '../model/scheduled-backups.ts';
import { clusterDefinitionSchema } from '../../../cluster-node/shared/contract/services/definition.ts';
import type { Remedy } from '../model/remedies.ts';
import { restorePointRequestSchema } from '../model/reseed-command.ts';

/** How a backup was made from an earlier one and the log after it. */
const replayedSchema = z.object({
  /** The backup destination that was read. */
  from: z.string(),
  /** Name of the backup that the replay began with. */
  backup: z.string(),
  pieces: z.number().int().min(0),
  /** When its last revision was made. null: that is not recorded. */
  revisionAtUnixMs: z.number().nullable(),
  /** Warnings about files and locations of the destination that could not be used. */
  doubts: z.array(z.string()),
  request: restorePointRequestSchema.optional(),
});

/** The header of a backup file. */
export const backupManifestSchema = z.object({
  formatVersion: z.literal(1),
  clusterId: clusterIdSchema,
  clusterName: nameSchema,
  /** The node that the backup was read from. */
  nodeName: nameSchema,
  /** That node's version. */
  nodeVersion: z.string().max(100),
  /** The last log slot in the backup. */
  slot: z.number().int().min(0),
  /** Revision of the last change in the backup. */
  revision: z.number().int().min(1),
  createdAtUnixMs: z.number(),
  snapshotBytes: z.number().int().min(1),
  snapshotSha256: z.string().regex(/^[0-9a-f]{64}$/),
  /** Set if the backup was made for a point-in-time restore. `createdAtUnixMs` is then the restore point. */
  replayed: replayedSchema.optional(),
  /** Missing: the backup has none that this release can read. Its data is still usable. */
  definition: clusterDefinitionSchema.optional().catch(undefined),
});
export type BackupManifest = z.infer<typeof backupManifestSchema>;

/** A file of `etcdctl snapshot save`. It names no cluster and no time. */
const savedSnapshotSchema = backupManifestSchema
  .pick({ slot: true, revision: true, snapshotBytes: true, snapshotSha256: true })
  .extend({
    /** `synod`: the file is in the format of a node's own snapshots, which etcd cannot read. */
    format: z.enum(['etcd', 'synod']),
    /** Numbers of users and roles. null: not read. */
    auth: z.object({ isEnabled: z.boolean(), users: z.number(), roles: z.number() }).nullable(),
  });
export type SavedSnapshot = z.infer<typeof savedSnapshotSchema>;

export const backupContentSchema = z.union([backupManifestSchema, savedSnapshotSchema]);
export type BackupContent = z.infer<typeof backupContentSchema>;

/** Default revision increase in the console and on the command line: more than 11 days at 1,000 writes per second. */
export const DEFAULT_REVISION_BUMP = 1_000_000_000;
export const revisionBumpSchema = z.number().int().min(0).max(1e15);

/** A folder on the engine's computer, for choosing a backup file. */
export const localFolderSchema = z.object({
  folder: z.string(),
  /** null: this is the root. */
  parent: z.string().nullable(),
  /** Names, without hidden folders. */
  folders: z.array(z.string()),
  /** Files whose name ends in ".backup", ".db" or ".age" or contains "snapshot", newest first. */
  backups: z.array(z.object({ name: z.string(), bytes: z.number(), modifiedAtUnixMs: z.number() })),
});
export type LocalFolder = z.infer<typeof localFolderSchema>;

/** A backup that this console has taken. */
export const takenBackupSchema = backupManifestSchema
  .pick({
    clusterId: true,
    clusterName: true,
    nodeName: true,
    revision: true,
    createdAtUnixMs: true,
    snapshotBytes: true,
  })
  .extend({
    path: z.string(),
    /** The backup has only one node's local state, so the last changes may be missing. */
    isKnownOnly: z.boolean(),
    isEncrypted: z.boolean().optional(),
  });
const listedBackupSchema = takenBackupSchema.extend({
  /** A file exists at the backup's path. Only verification shows whether it is intact. */
  isThere: z.boolean(),
  /** That file is too short to be this backup. */
  isCutOff: z.boolean().optional(),
});
export type ListedBackup = z.infer<typeof listedBackupSchema>;

/** An absolute path on the engine's computer. On Windows it begins with a drive or a server. */
export const localPathSchema = z
  .string()
  .regex(/^(\/|[A-Za-z]:[\\/]|\\\\)/, 'specify an absolute path')
  .max(4096);

/** Creates a new cluster with the data in the file. The file is verified before any host is changed. */
export const restoreRequestSchema = newClusterRequestSchema.extend({
  path: localPathSchema,
  /** Raises the revision by this amount and marks all earlier ones as compacted. 0 keeps revision and history. */
  revisionBump: revisionBumpSchema.default(0),
  /** The login that has read the backup. The restored cluster keeps it if its destination has the same access key. */
  login: s3LoginSchema.optional(),
});
export type RestoreRequest = z.infer<typeof restoreRequestSchema>;

export interface RestoredCluster {
  readonly manifest: BackupContent;
  readonly firstRevision: number;
  /** What was restored besides the data, and what is missing. */
  readonly notes: string[];
  readonly remedies?: readonly Remedy[] | undefined;
}

export const backupFetchRequestSchema = z.object({
  /** The name of a scheduled backup, the location of one of its copies, or a file on the engine's computer. */
  from: z.string().min(1).max(4096),
  /** Needed for S3, unless it is the destination of a cluster that is known here. */
  login: s3LoginSchema.optional(),
  /** The contents of an age identity file, which holds secret keys. It is not stored. */
  identity: z.string().max(65_536).optional(),
});
export type BackupFetchRequest = z.input<typeof backupFetchRequestSchema>;

/** Encrypts the file to these public keys of age. Missing: to the keys of the cluster's backups. Empty: to none. */
const recipientsSchema = ageRecipientsSchema.optional();

const takeRequestSchema = z.object({
  clusterId: clusterIdSchema,
  path: localPathSchema,
  /** Overwrite an existing file. */
  force: z.boolean(),
  /**
   * Reads from this node only. Works without a majority, but may miss the last changes. null: all acknowledged
   * changes.
   */
  asKnownBy: nodeIdSchema.nullable().default(null),
  /** Reads the data of this earlier generation from the hosts' disks, in place of the present data. */
  generation: z.number().int().min(1).max(1_000_000).optional(),
  recipients: recipientsSchema,
  why: z.string().max(500).nullable(),
});
export type BeginBackupRequest = z.infer<typeof takeRequestSchema>;

export const backupCalls = {
  /** Writes every acknowledged change to a file on the engine's computer, readable by its user only. */
  take: call({ role: 'admin', whenBehind: 'answered', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(takeRequestSchema)
    .output(operationStartedSchema),
  /** The newest 100 backups that this console has taken, newest first. null: of all clusters. */
  list: call({ role: 'operator', ...ownData })
    .input(z.object({ clusterId: clusterIdSchema.nullable() }))
    .output(z.array(listedBackupSchema)),
  /** Lists a folder on the engine's computer. null: the home folder of the user who runs the engine. */
  browse: call({ role: 'admin', ...ownData })
    .input(z.object({ folder: localPathSchema.nullable() }))
    .output(localFolderSchema),
  /** Reads the whole file and fails if it is damaged or incomplete. */
  verify: call({ role: 'admin', ...ownData })
    .input(z.object({ path: localPathSchema }))
    .output(backupContentSchema),
  /** Lets a node take a scheduled backup now, and send it to the destination. */
  test: call({ role: 'operator', whenBehind: 'refused', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(operationStartedSchema),
  /** Lists the scheduled backups on the cluster's hosts and at its destination. */
  scheduled: call({ role: 'operator', whenBehind: 'answered', beforeUpgrade: 'refused', rereads: 'hostsWithNews' })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(scheduledBackupsSchema),
  /** Lists the backups of all clusters at an S3 URL, in `HOST:/FOLDER`, or in a folder on the engine's computer. */
  stored: call({ role: 'admin', ...ownData })
    .input(z.object({ location: backupFetchRequestSchema.shape.from, login: s3LoginSchema.optional() }))
    .output(scheduledBackupsSchema),
  /** Fetches and decrypts a backup if necessary. The returned path can be verified and restored for an hour. */
  open: call({ role: 'admin', ...ownData })
    .input(backupFetchRequestSchema)
    .output(z.object({ path: z.string() })),
  /** Deletes a file that `open` or a replay has made, before its hour is over. Ignores any other path. */
  close: call({ role: 'admin', ...ownData })
    .input(z.object({ path: localPathSchema }))
    .output(z.void()),
  /** Copies a scheduled backup to a new file on the engine's computer. An encrypted backup keeps its keys. */
  save: call({
    role: 'admin',
    whenBehind: 'answered',
    beforeUpgrade: 'allowed',
    rereads: 'allHosts',
    namesBackup: true,
  })
    .input(
      backupFetchRequestSchema.omit({ identity: true }).extend({ to: localPathSchema, recipients: recipientsSchema }),
    )
    .output(z.object({ path: z.string(), isEncrypted: z.boolean() })),
};

/**
 * The jobs of `synod-node backup`, which nodes and consoles run. The first line of its standard input is the job, so
 * secrets are in no argument. It ends with 0 and the result on standard output, or with the reason on standard error.
 */
import * as z from 'zod';
import { backupNoteSchema, keepSchema, s3StoreSchema } from './backups.ts';

const reachedStoreSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('folder'), path: z.string() }),
  s3StoreSchema.extend({ secretKey: z.string().min(1) }),
]);
/** A store with what is needed to log in. */
export type ReachedStore = z.infer<typeof reachedStoreSchema>;

/** The node's own backups, on the disk of its log. */
const own = { folder: z.string(), keepFreeBytes: z.number() };

export const backupJobSchema = z.discriminatedUnion('kind', [
  /** A snapshot follows the job. Prints the note, which the node writes: only it knows that the snapshot was whole. */
  z.object({
    kind: z.literal('take'),
    ...own,
    about: backupNoteSchema.omit({ snapshotBytes: true, fileBytes: true, fileSha256: true }),
    nodeVersion: z.string(),
    slot: z.number(),
    recipients: z.array(z.string()),
  }),
  /** Gets a backup from another member. */
  z.object({
    kind: z.literal('copy'),
    ...own,
    note: backupNoteSchema,
    peer: z.object({ nodeId: z.string(), address: z.string(), peerPort: z.number() }),
    tls: z.object({ ca: z.string(), cert: z.string(), key: z.string() }),
  }),
  /** Gives the store those of the notes' backups that it lacks and would keep, then prunes it. */
  z.object({
    kind: z.literal('send'),
    ...own,
    clusterId: z.string(),
    notes: z.array(backupNoteSchema),
    store: reachedStoreSchema,
    keep: keepSchema,
  }),
  /** Prints a note on each line. `clusterId` null: of all clusters. */
  z.object({ kind: z.literal('list'), store: reachedStoreSchema, clusterId: z.string().nullable() }),
  /** Prints a backup. */
  z.object({ kind: z.literal('read'), store: reachedStoreSchema, name: backupNoteSchema.shape.name }),
]);
export type BackupJob = z.infer<typeof backupJobSchema>;
export type JobOf<Kind extends BackupJob['kind']> = Extract<BackupJob, { kind: Kind }>;

export function jobLine(job: BackupJob): string {
  return `${JSON.stringify(job)}\n`;
}

/** Names the socket through which a node sends to a folder. Unset: it starts that job itself. */
export const SENDER_VARIABLE = 'SYNOD_SENDER';

/** Restoring in place: a cluster keeps its name, nodes and certificates, and gets other data. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { restoreTargetSchema } from '../../../cluster-node/shared/contract/services/replay.ts';
import {
  type BackupContent,
  backupContentSchema,
  backupManifestSchema,
  backupFetchRequestSchema,
  localPathSchema,
  revisionBumpSchema,
  DEFAULT_REVISION_BUMP,
} from './backup.ts';
import { call, ownData } from '../model/call.ts';
import { clusterIdSchema, nameSchema } from '../model/model.ts';
import { changePreviewSchema } from './preview.ts';
import { lastRehearsalsSchema, restoreRehearsalSchema } from './rehearsal.ts';

const generationSchema = z.number().int().min(1).max(1_000_000);

const sourceSchema = z.discriminatedUnion('kind', [
  /** `name`: where the file came from, if it was fetched or decrypted to `path`. */
  z.object({ kind: z.literal('backup'), path: localPathSchema, name: z.string().max(4096).optional() }),
  /** Data that an earlier restore or recovery has set aside. null: the newest generation that has served. */
  z.object({ kind: z.literal('setAside'), generation: generationSchema.nullable() }),
]);
export type RestoreSource = z.infer<typeof sourceSchema>;

export const restoreInPlaceSchema = z.object({
  clusterId: clusterIdSchema,
  source: sourceSchema,
  /** Added to the highest known revision. It has a minimum, because it must cover writes that the console has not seen. */
  revisionBump: revisionBumpSchema.min(DEFAULT_REVISION_BUMP).default(DEFAULT_REVISION_BUMP),
});
export type InPlaceRestoreRequest = z.infer<typeof restoreInPlaceSchema>;

const count = z.number().int().min(0);
/** Numbers of keys, by what the restore does to them. */
const keyChangesSchema = z.object({ added: count, changed: count, removed: count, unchanged: count });
export type KeyChangeCounts = z.infer<typeof keyChangesSchema>;

export const restorePreviewSchema = changePreviewSchema.extend({
  /** What is restored and what that changes, as sentences. */
  facts: z.array(z.string()),
  /** null: the source is no file. */
  backup: backupContentSchema.nullable(),
  /** The age of the data. For a file without a date, the time since its last change. null: unknown. */
  ageMs: z.number().nullable(),
  /** null: unknown, because no node answers or the source is no file. */
  keys: keyChangesSchema.nullable(),
});
export type RestorePreview = z.infer<typeof restorePreviewSchema>;

const setAsideDataSchema = z.object({
  /** Newest first. */
  generations: z.array(
    z.object({
      generation: generationSchema,
      /** When the next generation began. null: unknown. */
      untilUnixMs: z.number().nullable(),
      /** false: the restore that began this generation was interrupted. */
      hasServed: z.boolean(),
      copies: z.array(
        z.object({
          node: z.string(),
          host: z.string(),
          path: z.string(),
          bytes: count,
          /** The copy belongs to a former member, and is deleted only with that node. */
          isFormer: z.literal(true).optional(),
        }),
      ),
    }),
  ),
  /** Hosts that do not answer. They may have further copies. */
  unknownOn: z.array(z.string()),
});
export type OldGenerationData = z.infer<typeof setAsideDataSchema>;

const replayRequestSchema = backupFetchRequestSchema.omit({ from: true }).extend({
  target: restoreTargetSchema,
  /** The time as typed, so that repeating "10m" resumes the same restore although it now means a later time. */
  typed: z.string().max(200).optional(),
  /** An S3 URL, `HOST:/FOLDER`, a local folder, or a backup in one of these. Missing: the cluster's destination. */
  from: backupFetchRequestSchema.shape.from.optional(),
  /** Name or id of the source cluster. Missing: `into`, or else the only one. */
  cluster: z.string().max(100).optional(),
  /** Name of the cluster that is to get the data. It need not exist. */
  into: nameSchema.optional(),
});
export type ArchiveReplayRequest = z.input<typeof replayRequestSchema>;

/** `path` and `name` can be used as a restore source of the kind `backup`. The file is kept for an hour. */
const replayedBackupSchema = z.object({
  path: z.string(),
  name: z.string(),
  /** null: the hosts have this data from an unfinished restore, so there is no file. */
  manifest: backupManifestSchema.nullable(),
});
export type ReplayedBackup = z.infer<typeof replayedBackupSchema>;

/** `fraction`: the progress of the current stage. null: unknown. */
const progressSchema = z.object({ kind: z.literal('progress'), text: z.string(), fraction: z.number().nullable() });
export type ArchiveReplayProgress = z.infer<typeof progressSchema>;
export type ArchiveReplayEvent<Result> = ArchiveReplayProgress | (Result & { kind: 'done' });

const done = { kind: z.literal('done') };
const replayEventSchema = z.discriminatedUnion('kind', [progressSchema, replayedBackupSchema.extend(done)]);
const rehearsalEventSchema = z.discriminatedUnion('kind', [progressSchema, restoreRehearsalSchema.extend(done)]);

const rehearsalRequestSchema = replayRequestSchema.pick({ from: true, cluster: true, login: true, identity: true });
export type RestoreRehearsalRequest = z.input<typeof rehearsalRequestSchema>;

/** Describes a backup that was made for a point-in-time restore. null: it is an ordinary backup. */
export function describeRestorePoint(content: BackupContent, timeOf: (unixMs: number) => string): string | null {
  if (!('replayed' in content) || content.replayed === undefined) return null;
  const { clusterName, revision, createdAtUnixMs, replayed } = content;
  const { revisionAtUnixMs, pieces, backup, from } = replayed;
  const made = revisionAtUnixMs === null ? 'whose time is not recorded' : `written at ${timeOf(revisionAtUnixMs)}`;
  const asOf = revisionAtUnixMs === createdAtUnixMs ? '' : ` It was the latest revision at ${timeOf(createdAtUnixMs)}.`;
  const log = pieces === 0 ? '' : ` and ${pieces === 1 ? 'one archived segment' : `${pieces} archived segments`}`;
  return `The point in time is revision ${revision} of ${clusterName}, ${made}.${asOf} It is restored from the backup ${backup}${log} in ${from}.`;
}

/** Follows `restores.replay` or `restores.rehearse` to its result. */
export async function awaitReplayResult<Done extends { kind: 'done' }>(
  events: Promise<AsyncIterable<ArchiveReplayProgress | Done>>,
  onProgress?: (progress: ArchiveReplayProgress) => void,
): Promise<Omit<Done, 'kind'>> {
  for await (const event of await events) {
    if (event.kind !== 'progress') {
      const { kind: _, ...result } = event;
      return result;
    }
    onProgress?.(event);
  }
  throw new Error('The engine exited before the replay finished. Nothing was changed.');
}

export const deleteSetAsideSchema = z.object({
  clusterId: clusterIdSchema,
  /** Those that the operator saw. The change is refused if there are others. */
  generations: z.array(generationSchema).optional(),
});

export const restoreCalls = {
  /**
   * Builds a point-in-time backup from a destination, on the engine's computer. It changes no host, and stops when its
   * caller disconnects. If `into` has an unfinished restore to this point, it returns that restore's data.
   */
  replay: call({ role: 'admin', whenBehind: 'refused', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(replayRequestSchema)
    .output(eventIterator(replayEventSchema)),
  /** Replays the latest recovery point of a destination, and keeps no data. It stops when its caller leaves. */
  rehearse: call({ role: 'admin', whenBehind: 'refused', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(rehearsalRequestSchema)
    .output(eventIterator(rehearsalEventSchema)),
  lastRehearsals: call({ role: 'viewer', ...ownData })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(lastRehearsalsSchema),
  /** Asks the hosts which data of earlier generations they keep. */
  setAside: call({ role: 'operator', whenBehind: 'answered', beforeUpgrade: 'refused', rereads: 'allHosts' })
    .input(z.object({ clusterId: clusterIdSchema }))
    .output(setAsideDataSchema),
};

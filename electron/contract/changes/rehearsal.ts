/** A restore rehearsal: the latest recovery point is restored on the engine's computer, and then discarded. */
import * as z from 'zod';
import {
  formatDuration,
  pluralizeWithCommas,
  roundDuration,
} from '../../../cluster-node/shared/contract/common/wording.ts';

export const restoreRehearsalSchema = z.object({
  clusterId: z.string(),
  clusterName: z.string(),
  destination: z.string(),
  /** Name of the backup that the replay began with. */
  backup: z.string(),
  segments: z.number(),
  revision: z.number(),
  keys: z.number(),
  /** The restored data has every write that was acknowledged before this time. */
  recoveryPointUnixMs: z.number(),
  startedAtUnixMs: z.number(),
  durationMs: z.number(),
  /** Why the rehearsal failed although data was restored. Empty: it succeeded. */
  problems: z.array(
    z.object({
      kind: z.enum(['unusableFiles', 'notShared', 'otherKey', 'otherGeneration', 'missingFiles', 'behind']),
      message: z.string(),
      nextStep: z.string(),
    }),
  ),
  /** Why the destination does not protect the data, although a restore from it works now. */
  warning: z.string().optional(),
  /** Sentences on what the result does not cover. */
  notes: z.array(z.string()),
});
export type RestoreRehearsal = z.infer<typeof restoreRehearsalSchema>;

/** This console's rehearsals of a cluster's own destination. */
export const lastRehearsalsSchema = z.object({
  succeeded: restoreRehearsalSchema.nullable(),
  /** The destination, the encryption keys or the generation have changed since that success. */
  isOutdated: z.boolean(),
  /** The latest rehearsal, if it failed. */
  failed: z.object({ atUnixMs: z.number(), message: z.string() }).nullable(),
});
export type LastRehearsals = z.infer<typeof lastRehearsalsSchema>;

/** The verdict comes first. */
export function describeRehearsal(rehearsal: RestoreRehearsal, timeOf: (unixMs: number) => string): string[] {
  const { clusterName, revision, keys, durationMs, recoveryPointUnixMs, startedAtUnixMs, problems } = rehearsal;
  const age = formatDuration(Math.max(1000, roundDuration(startedAtUnixMs - recoveryPointUnixMs)));
  const result = rehearsal.warning === undefined ? 'succeeded.' : `restored the data, but ${rehearsal.warning}`;
  return [
    `The restore rehearsal of ${clusterName} ${problems.length === 0 ? result : 'failed.'}`,
    `Restored revision ${revision} with ${pluralizeWithCommas(keys, 'key')} in ${(durationMs / 1000).toFixed(1)} s. No host was changed.`,
    `Recovery point: ${timeOf(recoveryPointUnixMs)} (${age} old).`,
    `Checksums verified: ${rehearsal.backup} and ${pluralizeWithCommas(rehearsal.segments, 'segment')} in ${rehearsal.destination}.`,
  ];
}

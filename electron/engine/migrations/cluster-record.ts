/** Converts the records of formats 1 to 4 that hosts store. A record is signed, so it is converted only in memory. */
import * as z from 'zod';

const knownSchema = z.object({
  formatVersion: z.literal([1, 2, 3, 4]),
  lastOperation: z.object({ kind: z.string(), result: z.string() }),
});

/** These operations leave a cluster complete even if they fail. */
const NEEDED_NO_APPLY = new Set([
  'clusterRestart',
  'membersChange',
  'setAsideDelete',
  'certificatesRotate',
  'dutiesChange',
]);

/**
 * Returns the fields of today's format, or the same fields if their format is unknown. The formats have the same
 * shape: their numbers only kept consoles from rewriting fields that they did not know.
 */
export function migrateClusterRecord(fields: Record<string, unknown>): Record<string, unknown> {
  const known = knownSchema.safeParse(fields).data;
  if (known === undefined) return fields;
  return { progress: progressAfter(known.lastOperation), ...fields, formatVersion: 3 };
}

/** Releases up to 0.5.0 recorded no progress, so the last operation is all that is known. */
function progressAfter({ kind, result }: z.infer<typeof knownSchema>['lastOperation']) {
  const isComplete = result === 'succeeded' || NEEDED_NO_APPLY.has(kind);
  return { lifecycle: isComplete ? 'provisioned' : 'incomplete', unfinished: [], leftOut: [] };
}

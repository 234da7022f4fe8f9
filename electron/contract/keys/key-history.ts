/** The versions of a key. */
import * as z from 'zod';
import { keyVersionSchema } from '../../../cluster-node/shared/contract/clients/inspection.ts';
import { call, fromHosts } from '../model/call.ts';
import {
  archiveAccessSchema,
  keyWriteRequestSchema,
  keyWriteResultSchema,
  keySchema,
  kvReadRequestSchema,
  kvReadResultSchema,
  revisionSchema,
  missingHistorySchema,
} from './kv.ts';

/** With a `revision`: the versions up to that one. */
const versionsRequestSchema = kvReadRequestSchema.extend({ key: keySchema, limit: z.number().int().min(1).max(1000) });
export type KeyVersionsRequest = z.infer<typeof versionsRequestSchema>;

/** Newest first. */
const keyVersionsSchema = kvReadResultSchema.extend({
  versions: z.array(keyVersionSchema),
  hasMore: z.boolean(),
  unread: missingHistorySchema.optional(),
});
export type KeyVersions = z.infer<typeof keyVersionsSchema>;

/** A key that does not exist at one of the revisions has no lines there. If it exists at neither, the call fails. */
const diffRequestSchema = kvReadRequestSchema
  .omit({ revision: true })
  .extend({ key: keySchema, from: revisionSchema, to: revisionSchema });
export type KeyDiffRequest = z.infer<typeof diffRequestSchema>;

const valueDiffSchema = z.object({
  /** What the lines are: indented JSON, text, or 16 bytes each. */
  form: z.enum(['json', 'text', 'hex']),
  /** The changed lines with some around them. `gap` stands for lines that are the same. Empty: the values are equal. */
  lines: z.array(z.object({ kind: z.enum(['same', 'removed', 'added', 'gap']), text: z.string() })),
  /** There are more or longer lines than these. */
  isCut: z.boolean(),
  /** The revision, of the two compared, at which the key does not exist. */
  missingAt: revisionSchema.optional(),
});
export type ValueDiff = z.infer<typeof valueDiffSchema>;

export const diffMarks = { same: '  ', removed: '- ', added: '+ ', gap: '… ' } as const;

/** What to say if a difference has no lines. */
export function describeEmptyDiff({ missingAt }: ValueDiff): string {
  if (missingAt === undefined) return 'The values are the same.';
  return `The key does not exist at revision ${missingAt}. At the other revision, its value is empty.`;
}

const keyRestoreSchema = keyWriteRequestSchema.extend({
  /** The value that the key had at this revision is written again. */
  revision: revisionSchema,
  /** `modRevision` that the operator saw. 0: the key is deleted. */
  seenRevision: z.number().int().min(0),
  archive: archiveAccessSchema.optional(),
});
export type KeyRestoreRequest = z.infer<typeof keyRestoreSchema>;

/** A restored value gets the lease that the key has now. */
export function keyRestoreLeaseWarnings(
  restored: { lease: string | null },
  now: { lease: string | null } | undefined,
): string[] {
  const lease = now?.lease ?? null;
  if (lease === restored.lease) return [];
  if (lease === null) return ['The key had a lease. It is restored without a lease, so it will not expire.'];
  return [`The key keeps its current lease ${lease}, and is deleted when the lease expires.`];
}

export const keyHistoryCalls = {
  versions: call({ role: 'operator', ...fromHosts })
    .input(versionsRequestSchema)
    .output(keyVersionsSchema),
  diff: call({ role: 'operator', ...fromHosts })
    .input(diffRequestSchema)
    .output(valueDiffSchema),
  /** Fails like `put`. The key keeps its present lease, so a deleted key comes back without one. */
  restore: call({ role: 'admin', ...fromHosts })
    .input(keyRestoreSchema)
    .output(keyWriteResultSchema),
};

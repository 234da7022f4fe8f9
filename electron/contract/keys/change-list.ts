/** Who changed which keys, and when: the history by revision. */
import * as z from 'zod';
import { inspectionCalls } from '../../../cluster-node/shared/contract/clients/inspection.ts';
import {
  writeActivityBucketSchema,
  keyChangeFilterSchema,
  type ListedKeyChange,
  listedKeyChangeSchema,
} from '../../../cluster-node/shared/contract/clients/key-changes.ts';
import { authorName, type RevisionStamp } from '../../../cluster-node/shared/contract/clients/stamp.ts';
import { pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import { call, fromHosts } from '../model/call.ts';
import {
  keyPatternsSchema,
  keyPrefixSchema,
  kvReadRequestSchema,
  kvReadResultSchema,
  revisionSchema,
  missingHistorySchema,
} from './kv.ts';

const sourceSchema = kvReadRequestSchema.omit({ revision: true });
const filteredSchema = sourceSchema.extend({
  ...keyChangeFilterSchema.shape,
  prefix: keyPrefixSchema,
  match: keyPatternsSchema.optional(),
});

/** `upTo` null: start at the newest change. Otherwise the previous page's `next`. */
const changesRequestSchema = filteredSchema.extend({
  upTo: revisionSchema.nullable(),
  limit: z.number().int().min(1).max(1000),
});
export type KeyChangeListRequest = z.infer<typeof changesRequestSchema>;

/** Newest first. Keys are in the form of `keyText`. */
const changeListSchema = kvReadResultSchema.extend({
  ...inspectionCalls.Changes.answer.omit({ revision: true, appliesPatterns: true }).shape,
  unread: missingHistorySchema.optional(),
});
export type KeyChangeList = z.infer<typeof changeListSchema>;

const activityRequestSchema = filteredSchema.extend({ bucketMs: z.number().int().min(1) });
export type WriteActivityRequest = z.infer<typeof activityRequestSchema>;

const writeActivitySchema = kvReadResultSchema.extend({
  /** Oldest first, without the empty buckets. Each begins at a multiple of `bucketMs`. */
  buckets: z.array(writeActivityBucketSchema),
  /** The change that deleted the most keys. null: none deleted any. */
  largest: listedKeyChangeSchema.nullable(),
  unread: missingHistorySchema.optional(),
});
export type WriteActivity = z.infer<typeof writeActivitySchema>;

const revisionTimeSchema = sourceSchema.extend({ atUnixMs: z.number().min(0).max(8e15) });
export type RevisionAtTimeRequest = z.infer<typeof revisionTimeSchema>;

export const keyChangeListCalls = {
  changes: call({ role: 'operator', ...fromHosts })
    .input(changesRequestSchema)
    .output(changeListSchema),
  activity: call({ role: 'operator', ...fromHosts })
    .input(activityRequestSchema)
    .output(writeActivitySchema),
  /** The revision that the cluster had at a time. Fails with `noSuchRevision` if that is not known. */
  revisionAt: call({ role: 'operator', ...fromHosts })
    .input(revisionTimeSchema)
    .output(kvReadResultSchema),
  /** The progress of loading the archived log for a waiting call. null: no call is waiting. */
  archiveProgress: call({ role: 'operator', ...fromHosts })
    .input(sourceSchema.pick({ clusterId: true }))
    .output(z.object({ text: z.string(), fraction: z.number().nullable() }).nullable()),
};

export const NO_MATCHING_CHANGES_MESSAGE = 'Nothing matches in the history that could be read.';
export const NOT_RECORDED_LABEL = 'not recorded';

/** Lists show whole seconds. Extends the end of a period through its second, so that a time copied from a row includes that row. */
export const throughLastSecond = (toUnixMs: number): number => (toUnixMs % 1000 === 0 ? toUnixMs + 999 : toUnixMs);

/** "1 key", "3,000 keys". */
export const formatKeyCount = (count: number): string => pluralizeWithCommas(count, 'key');

/** "put", "deleted 3,000 keys", "put 2 keys, deleted 1 key". */
export function describePutsAndDeletes({ puts, deletes }: Pick<ListedKeyChange, 'puts' | 'deletes'>): string {
  if (puts + deletes === 1) return puts === 1 ? 'put' : 'deleted';
  return [puts > 0 && `put ${formatKeyCount(puts)}`, deletes > 0 && `deleted ${formatKeyCount(deletes)}`]
    .filter(Boolean)
    .join(', ');
}

/** "config/limits", or "config/…" for several keys. */
export function changedKeysText({ prefix, isOneKey }: Pick<ListedKeyChange, 'prefix' | 'isOneKey'>): string {
  return isOneKey ? prefix : prefix === '' ? 'no common prefix' : `${prefix}…`;
}

export const stampAuthorText = (stamp: RevisionStamp | null): string =>
  stamp === null ? NOT_RECORDED_LABEL : authorName(stamp.author);
export const stampReasonText = (stamp: RevisionStamp | null): string =>
  (stamp?.author.kind === 'console' && stamp.author.why) || '';

/** The calls behind export and import of keys. They carry pages; key-transfer.ts makes and reads the file. */
import * as z from 'zod';
import { leaseIdSchema, MAX_INSPECTION_PAGE_BYTES } from '../../../cluster-node/shared/contract/clients/inspection.ts';
import { call, fromHosts } from '../model/call.ts';
import { keyCursorSchema } from './key-search.ts';
import {
  keyWriteRequestSchema,
  keyPrefixSchema,
  kvReadRequestSchema,
  kvReadResultSchema,
  revisionSchema,
} from './kv.ts';
import { keyBytes } from '../basics/key-text.ts';

export const MAX_IMPORT_BATCH_KEYS = 2000;

/** An export has every key that a node allows. */
const storedKeySchema = z
  .string()
  .min(1)
  .refine((text) => keyBytes(text) !== null, 'not a valid key');
const keyValuePairSchema = z.object({ key: storedKeySchema, value: z.base64(), lease: leaseIdSchema.nullable() });
export type KeyValuePair = z.infer<typeof keyValuePairSchema>;

const exportRequestSchema = kvReadRequestSchema.extend({
  prefix: keyPrefixSchema,
  from: keyCursorSchema,
  /** Only the keys that were last changed after this revision. */
  changedAfter: revisionSchema.optional(),
  /** The wanted size of the page. */
  pageBytes: z.number().int().min(1).max(MAX_INSPECTION_PAGE_BYTES).optional(),
});
export type KeyExportRequest = z.infer<typeof exportRequestSchema>;
const exportPageSchema = kvReadResultSchema.extend({
  pairs: z.array(keyValuePairSchema),
  next: keyCursorSchema,
  /** The number of keys on all pages. Present only on the first page, and not with `changedAfter`. */
  total: z.number().int().min(0).optional(),
});
export type KeyExportPage = z.infer<typeof exportPageSchema>;

const count = z.number().int().min(0);
/** Counts a file's keys by their state in the cluster: missing, same value, or different value. */
const importCountsSchema = z.object({ missing: count, same: count, different: count });
export type KeyImportCounts = z.infer<typeof importCountsSchema>;

const batchSchema = keyWriteRequestSchema.pick({ clusterId: true }).extend({
  pairs: z.array(keyValuePairSchema).min(1).max(MAX_IMPORT_BATCH_KEYS),
});
export type KeyImportPreviewRequest = z.infer<typeof batchSchema>;
const importComparisonSchema = z.object({
  revision: revisionSchema,
  tallies: importCountsSchema,
  /** For each pair, whether the cluster has its key. */
  existed: z.array(z.boolean()),
  /** The first keys that are missing, and the first that differ. */
  missing: z.array(z.string()),
  different: z.array(z.string()),
});
export type KeyImportPreview = z.infer<typeof importComparisonSchema>;

const importBatchSchema = batchSchema.extend({
  /** The preview's `existed`. The import stops at a key that has been deleted since the preview. */
  existed: importComparisonSchema.shape.existed,
  /** The batches of one import share an entry in the audit. null: this is the first. */
  importId: z
    .string()
    .regex(/^a-\w{1,32}$/)
    .nullable(),
  fileName: z.string().max(255),
  why: keyWriteRequestSchema.shape.why,
  /** The number of keys in all batches, and the counts from the earlier batches. */
  total: count,
  before: importCountsSchema,
  /** The preview's revision. Differing values are overwritten unless they were written after it. null: overwrite nothing. */
  overwriteUpTo: revisionSchema.nullable(),
});
export type KeyImportBatch = z.infer<typeof importBatchSchema>;
/** `tallies` and `outcome` include the batches before. */
const importResultSchema = z.object({ importId: z.string(), tallies: importCountsSchema, outcome: z.string() });
export type KeyImportResult = z.infer<typeof importResultSchema>;

export const keyImportExportCalls = {
  /** Ask for later pages at the revision of the first. */
  export: call({ role: 'operator', ...fromHosts })
    .input(exportRequestSchema)
    .output(exportPageSchema),
  /** Changes nothing. */
  previewImport: call({ role: 'admin', ...fromHosts })
    .input(batchSchema)
    .output(importComparisonSchema),
  /** Writes no lease. A failure says how far the import got. Keys that have the value already are not written again. */
  import: call({ role: 'admin', ...fromHosts })
    .input(importBatchSchema)
    .output(importResultSchema),
};

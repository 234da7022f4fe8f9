/** The calls behind export and import of keys. They carry pages; key-transfer.ts makes and reads the file. */
import * as z from 'zod';
import { leaseIdSchema, MOST_PAGE_BYTES } from '../../cluster-node/shared/contract/clients/inspection.ts';
import { call } from './call.ts';
import { cursorSchema } from './key-search.ts';
import { changeSchema, prefixSchema, readingSchema, readSchema, revisionSchema } from './kv.ts';
import { keyBytes } from './key-text.ts';

export const MOST_IMPORTED_AT_ONCE = 2000;

/** Unlike a typed key, it may be as long as a node allows. */
const storedKeySchema = z
  .string()
  .min(1)
  .refine((text) => keyBytes(text) !== null, 'not a valid key');
const pairSchema = z.object({ key: storedKeySchema, value: z.base64(), lease: leaseIdSchema.nullable() });
export type Pair = z.infer<typeof pairSchema>;

const exportRequestSchema = readingSchema.extend({
  prefix: prefixSchema,
  from: cursorSchema,
  /** The wanted size of the page. */
  pageBytes: z.number().int().min(1).max(MOST_PAGE_BYTES).optional(),
});
export type ExportRequest = z.infer<typeof exportRequestSchema>;
const exportPageSchema = readSchema.extend({
  pairs: z.array(pairSchema),
  next: cursorSchema,
  /** The keys of all pages. Only the first page has it. */
  total: z.number().int().min(0).optional(),
});
export type ExportPage = z.infer<typeof exportPageSchema>;

const count = z.number().int().min(0);
/** Keys of a file by what the cluster has: no such key, the same value, or another value. */
const talliesSchema = z.object({ missing: count, same: count, different: count });
export type Tallies = z.infer<typeof talliesSchema>;

const batchSchema = changeSchema.pick({ clusterId: true }).extend({
  pairs: z.array(pairSchema).min(1).max(MOST_IMPORTED_AT_ONCE),
});
export type ImportQuestion = z.infer<typeof batchSchema>;
const comparisonSchema = z.object({
  revision: revisionSchema,
  tallies: talliesSchema,
  /** For each pair, whether the cluster has its key. */
  existed: z.array(z.boolean()),
  /** The first keys that are missing, and the first that differ. */
  missing: z.array(z.string()),
  different: z.array(z.string()),
});
export type Comparison = z.infer<typeof comparisonSchema>;

const importBatchSchema = batchSchema.extend({
  /** As in the preview. The import stops at a key that was deleted since. */
  existed: comparisonSchema.shape.existed,
  /** The batches of one import share an entry in the audit. null: this is the first. */
  importId: z
    .string()
    .regex(/^a-\w{1,32}$/)
    .nullable(),
  fileName: z.string().max(255),
  why: changeSchema.shape.why,
  /** Keys of all batches, and what the batches before this one found. */
  total: count,
  before: talliesSchema,
  /** Other values are overwritten, unless they were written after this revision of the preview. null: they stay. */
  overwriteUpTo: revisionSchema.nullable(),
});
export type ImportBatch = z.infer<typeof importBatchSchema>;
/** `tallies` and `outcome` include the batches before. */
const importedSchema = z.object({ importId: z.string(), tallies: talliesSchema, outcome: z.string() });
export type Imported = z.infer<typeof importedSchema>;

export const keyFileCalls = {
  /** Ask for later pages at the revision of the first. */
  export: call.input(exportRequestSchema).output(exportPageSchema),
  /** Changes nothing. */
  previewImport: call.input(batchSchema).output(comparisonSchema),
  /** Writes no lease. A failure says how far the import got. Keys that have the value already are not written again. */
  import: call.input(importBatchSchema).output(importedSchema),
};

/** Logs of nodes and hosts, merged by the engine's clock. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { processLogEntrySchema, MAX_LOG_PAGE_LINES } from '../../../cluster-node/shared/contract/calls/log-page.ts';
import { call, fromHosts } from '../model/call.ts';
import { clusterIdSchema, hostIdSchema, nodeIdSchema } from '../model/model.ts';
import { stringOf } from '../../../cluster-node/shared/contract/common/string-kinds.ts';

/** The logs of all nodes of a cluster, or one host's journal as far as the login may read it. */
export const journalScopeSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('cluster'), clusterId: clusterIdSchema }),
  z.object({ kind: z.literal('host'), hostId: hostIdSchema }),
]);
export type JournalScope = z.infer<typeof journalScopeSchema>;

export const journalEntrySchema = processLogEntrySchema.extend({
  /** Id of the node or host. */
  sourceId: stringOf('safe'),
  /** Time on the engine's clock. A line without a time gets the time of the line before it. */
  atUnixMs: z.number(),
  /** The program that wrote the entry. null: the node, or unknown. */
  identifier: stringOf('name').nullable(),
});
export type JournalEntry = z.infer<typeof journalEntrySchema>;

export const journalSourceSchema = z.object({
  sourceId: z.string(),
  /** Last successful read. null: none in this call. */
  answeredAtUnixMs: z.number().nullable(),
  /** Why the last read failed. null: it succeeded. */
  problem: z.string().nullable(),
  /** The host's notice about entries that it does not show. null: none. */
  note: z.string().nullable(),
  /** Lines missing from this batch because there were too many. */
  skippedLines: z.number().int(),
  /** Host clock minus engine clock; times are corrected by it. null: unknown, so the times are the host's own. */
  clockOffsetMs: z.number().nullable(),
});
export type JournalSource = z.infer<typeof journalSourceSchema>;

const journalBatchSchema = z.object({
  /** Sorted by time. Entries of one source keep their order. */
  entries: z.array(journalEntrySchema),
  sources: z.array(journalSourceSchema),
});
export type JournalBatch = z.infer<typeof journalBatchSchema>;

/** A cursor in the merged log: a position for each source, and a time for the sources that have no position. */
const journalCursorSchema = z.object({
  /** null: now. */
  atUnixMs: z.number().int().min(0).nullable(),
  positions: z.record(z.string(), z.string()),
});
export type JournalCursor = z.infer<typeof journalCursorSchema>;

const journalPageRequestSchema = z.object({
  of: journalScopeSchema,
  from: journalCursorSchema,
  take: z.enum(['before', 'after']),
  /** Total for all sources. */
  lines: z.number().int().min(1).max(MAX_LOG_PAGE_LINES),
});
export type JournalPageRequest = z.infer<typeof journalPageRequestSchema>;

/**
 * `after`: where an earlier subscription ended, so that no line is lost unnoticed. null: start with the newest lines.
 */
const journalWatchRequestSchema = z.object({ of: journalScopeSchema, after: journalCursorSchema.nullable() });
export type JournalWatchRequest = z.infer<typeof journalWatchRequestSchema>;

export const journalCalls = {
  /** The newest lines, then new ones once a second. */
  watch: call({ role: 'operator', ...fromHosts })
    .input(journalWatchRequestSchema)
    .output(eventIterator(journalBatchSchema)),
  /** The lines before or after a position. */
  page: call({ role: 'operator', ...fromHosts })
    .input(journalPageRequestSchema)
    .output(journalBatchSchema),
} as const;

/** The group `nodes` of the contract. */
export const nodeLogCalls = {
  log: call({ role: 'operator', ...fromHosts })
    .input(z.object({ nodeId: nodeIdSchema, lines: z.number().int().min(1).max(2000) }))
    .output(z.object({ lines: z.array(z.string()) })),
};

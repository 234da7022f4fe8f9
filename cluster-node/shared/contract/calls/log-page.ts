/**
 * Pages of a log that grows while it is read: the node's file, or a journal of the host. A page begins at a position
 * and extends in one direction. The reader remembers the position, so neither end keeps other state.
 */
import * as z from 'zod';
import { stringOf } from '../common/string-kinds.ts';

export const MAX_LOG_PAGE_LINES = 2000;

/** An entry's position, as returned with the entry. It is opaque to the reader. */
const positionSchema = stringOf('safe').min(1).max(400);

export const logCursorSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('end') }),
  /** A time on the host's clock. */
  z.object({ kind: z.literal('time'), unixMs: z.number().int().min(0) }),
  /** The entry itself is excluded in both directions. */
  z.object({ kind: z.literal('entry'), position: positionSchema }),
]);
export type LogCursor = z.infer<typeof logCursorSchema>;

export const logPageRequestSchema = z.object({
  from: logCursorSchema,
  /** `before`: the last entries before the position. `after`: the first entries after it. `newest`: the last entries after it. */
  take: z.enum(['before', 'after', 'newest']),
  lines: z.number().int().min(1).max(MAX_LOG_PAGE_LINES),
});
export type LogPageRequest = z.infer<typeof logPageRequestSchema>;

export const processLogEntrySchema = z.object({
  position: positionSchema,
  /** Time on the host's clock; null: the line has none. */
  atUnixMs: z.number().nullable(),
  /** In pino's numbers, 10 (trace) to 60 (fatal); null: the line does not say. */
  level: z.number().int().nullable(),
  /** The original line. A very long line is truncated and marked as such. */
  line: stringOf('text'),
});
export type ProcessLogEntry = z.infer<typeof processLogEntrySchema>;

export const logPageSchema = z.object({
  /** Oldest first. */
  entries: z.array(processLogEntrySchema),
  /** With `newest`: the number of lines after the position that were omitted because there were too many. */
  skippedLines: z.number().int(),
});
export type LogPage = z.infer<typeof logPageSchema>;

/** Builds the arguments of journalctl(1) for a page of the host's journal, and parses its lines. Pure. */
import * as z from 'zod';
import type { ProcessLogEntry, LogPageRequest } from '../contract/calls/log-page.ts';

/**
 * Arguments that make journalctl write the page and continue beyond it, newest first if `take` is `before`. The reader
 * stops when it has enough, because the meaning of `--lines` with a start position differs between versions. With
 * `before` and an entry as the position, the first line is that entry.
 */
export function journalctlArguments({ from, take }: Pick<LogPageRequest, 'from' | 'take'>): string[] {
  // Without --all a field of more than 4096 bytes comes as null.
  const always = ['--no-pager', '--all', '--output', 'json', '--output-fields', 'MESSAGE,PRIORITY,SYSLOG_IDENTIFIER'];
  if (take === 'before') return [...always, '--reverse', ...placeArguments(from, '--until', '--cursor')];
  return [...always, ...placeArguments(from, '--since', '--after-cursor')];
}

function placeArguments(from: LogPageRequest['from'], time: string, cursor: string): string[] {
  if (from.kind === 'time') return [time, `@${(from.unixMs / 1000).toFixed(3)}`];
  return from.kind === 'entry' ? [`${cursor}=${from.position}`] : [];
}

/** Bytes that are not printable text come as numbers. */
const valueSchema = z.union([
  z.string(),
  z.array(z.number()).transform((bytes) => new TextDecoder().decode(Uint8Array.from(bytes))),
]);
/** A field that was given more than once comes as a list of its values; some versions give null for one that is too long. */
const fieldSchema = z.union([valueSchema, z.array(valueSchema).transform((values) => values.join(' ')), z.null()]);

const prioritySchema = z.coerce.number().int().min(0).max(7);

const placeSchema = z.looseObject({ __CURSOR: z.string() });
const recordSchema = z.looseObject({
  __REALTIME_TIMESTAMP: z.coerce.number(),
  PRIORITY: z.union([prioritySchema, z.tuple([prioritySchema], z.unknown()).transform(([first]) => first)]).optional(),
  SYSLOG_IDENTIFIER: fieldSchema.optional(),
  MESSAGE: fieldSchema.optional(),
});

export interface JournalRecord extends ProcessLogEntry {
  /** The program that wrote the entry; null: unknown. */
  readonly identifier: string | null;
}

/** pino's level of each priority of syslog(3), from 0 (emerg) to 7 (debug). */
const levels = [60, 60, 60, 50, 40, 30, 30, 20];

/** Parses one JSON object of journalctl's output; an unexpected one is shown as it came. Throws if it has no cursor. */
export function parseJournalRecord(text: string): JournalRecord {
  const json: unknown = JSON.parse(text);
  const { __CURSOR: position } = placeSchema.parse(json);
  const { data: record } = recordSchema.safeParse(json);
  if (!record) return { position, atUnixMs: null, level: null, line: text, identifier: null };
  const { PRIORITY: priority } = record;
  return {
    position,
    atUnixMs: Math.floor(record.__REALTIME_TIMESTAMP / 1000),
    level: priority === undefined ? null : (levels[priority] ?? null),
    line: record.MESSAGE ?? '(a line too long to be shown)',
    identifier: record.SYSLOG_IDENTIFIER ?? null,
  };
}

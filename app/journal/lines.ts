/** The lines that a journal view keeps in memory: sorted by time, without duplicates, limited in number. */
import type { JournalBatch, JournalCursor, JournalEntry } from '../../electron/contract/monitoring/journal.ts';

/** About 20 MB with lines of typical length. */
export const MAX_JOURNAL_LINES = 20_000;

export interface JournalLine extends JournalEntry {
  /** 0: a normal line. Otherwise this entry is a placeholder for that many omitted lines. */
  readonly leftOut: number;
}

export function journalLineKey({ sourceId, position, leftOut }: JournalLine): string {
  return `${sourceId}:${leftOut}:${position}`;
}

/** The batch's lines. Where lines were left out, an extra entry says how many. */
export function journalLinesOfBatch({ entries, sources }: JournalBatch): JournalLine[] {
  const leftOut = new Map(sources.map(({ sourceId, skippedLines }) => [sourceId, skippedLines]));
  return entries.flatMap((entry): JournalLine[] => {
    const count = leftOut.get(entry.sourceId) ?? 0;
    leftOut.delete(entry.sourceId);
    const line = { ...entry, leftOut: 0 };
    return count === 0 ? [line] : [{ ...line, leftOut: count, level: 40, line: '' }, line];
  });
}

/** Appends new lines. Lines of a host that answered late are inserted where their time belongs. */
export function appendJournalLines(
  before: readonly JournalLine[],
  news: readonly JournalLine[],
): readonly JournalLine[] {
  const firstAt = news[0]?.atUnixMs;
  if (firstAt === undefined) return before;
  const from = before.findLastIndex(({ atUnixMs }) => atUnixMs <= firstAt) + 1;
  return [...before.slice(0, from), ...merge(before.slice(from), news)].slice(-MAX_JOURNAL_LINES);
}

function merge(older: readonly JournalLine[], newer: readonly JournalLine[]): JournalLine[] {
  const merged: JournalLine[] = [];
  let next = 0;
  for (const line of newer) {
    for (let at = older[next]; at !== undefined && at.atUnixMs <= line.atUnixMs; at = older[next]) {
      merged.push(at);
      next += 1;
    }
    merged.push(line);
  }
  return [...merged, ...older.slice(next)];
}

/** The position of the first line, to request earlier ones. null: there are no lines. */
export function firstLineCursor(lines: readonly JournalLine[]): JournalCursor | null {
  return placeOf(lines.toReversed());
}

/** The position of the last line, to request later ones. null: there are no lines. */
export function lastLineCursor(lines: readonly JournalLine[]): JournalCursor | null {
  return placeOf(lines);
}

function placeOf(lines: readonly JournalLine[]): JournalCursor | null {
  const last = lines.at(-1);
  if (last === undefined) return null;
  return {
    atUnixMs: last.atUnixMs,
    positions: Object.fromEntries(lines.map(({ sourceId, position }) => [sourceId, position])),
  };
}

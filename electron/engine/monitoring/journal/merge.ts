/** Merges the entries of several sources. Pure. */
import type { JournalEntry } from '../../../contract/monitoring/journal.ts';

/**
 * Sorts by time, but keeps the order within each source, because a clock may be set back. Each list comes from one
 * source.
 */
export function mergeJournalEntries(lists: readonly (readonly JournalEntry[])[]): JournalEntry[] {
  const merged: JournalEntry[] = [];
  const rests = lists.map((entries) => entries.toReversed());
  const nextAt = (rest: readonly JournalEntry[]) => rest.at(-1)?.atUnixMs ?? Number.POSITIVE_INFINITY;
  for (;;) {
    const entry = rests.reduce((earliest, rest) => (nextAt(rest) < nextAt(earliest) ? rest : earliest), []).pop();
    if (entry === undefined) return merged;
    merged.push(entry);
  }
}

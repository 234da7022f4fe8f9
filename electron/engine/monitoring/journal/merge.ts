/** Merges the entries of several sources. Pure. */
import type { JournalEntry } from '../../../contract/journal.ts';

/**
 * Sorts by time, but keeps the order within each source, because a clock may be set back. Each list comes from one
 * source.
 */
export function mergeEntries(lists: readonly (readonly JournalEntry[])[]): JournalEntry[] {
  const merged: JournalEntry[] = [];
  const heads = lists.map(() => 0);
  for (;;) {
    let next = -1;
    let nextAt = Number.POSITIVE_INFINITY;
    for (const [list, entries] of lists.entries()) {
      const entry = entries[heads[list] as number];
      if (entry === undefined || entry.atUnixMs >= nextAt) continue;
      next = list;
      nextAt = entry.atUnixMs;
    }
    const entry = lists[next]?.[heads[next] as number];
    if (entry === undefined) return merged;
    merged.push(entry);
    (heads[next] as number) += 1;
  }
}

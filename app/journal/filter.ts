/** Filters journal lines. */
import type { JournalLine } from './lines.ts';

export interface JournalLineFilter {
  /**
   * Words that a line must contain, ignoring case. A leading minus excludes lines with that word. Quotes keep several
   * words together.
   */
  readonly text: string;
  /** The lowest level that is shown, as a pino number. 0: all. */
  readonly level: number;
  /** Ids of hidden sources. */
  readonly hidden: ReadonlySet<string>;
}

export function filterJournalLines(lines: readonly JournalLine[], filter: JournalLineFilter): readonly JournalLine[] {
  const words = parseSearchTerms(filter.text);
  if (words.length === 0 && filter.level === 0 && filter.hidden.size === 0) return lines;
  return lines.filter((line) => {
    if (filter.hidden.has(line.sourceId)) return false;
    // Always show a placeholder for omitted lines, because those lines might have matched.
    if (line.leftOut > 0) return true;
    // Lines without a level are often a crashing program's last output, so they are always shown.
    if (filter.level > 0 && line.level !== null && line.level < filter.level) return false;
    if (words.length === 0) return true;
    const text = `${line.identifier ?? ''} ${line.line}`.toLowerCase();
    return words.every(({ word, isWanted }) => text.includes(word) === isWanted);
  });
}

export function parseSearchTerms(text: string): { readonly word: string; readonly isWanted: boolean }[] {
  const found = text.toLowerCase().matchAll(/(-?)(?:"([^"]+)"?|(\S+))/g);
  return Array.from(found, ([, minus, quoted, bare]) => ({
    word: quoted ?? bare ?? '',
    isWanted: minus === '',
  })).filter(({ word }) => word !== '' && word !== '-' && word !== '"');
}

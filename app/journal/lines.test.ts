import { expect, it } from 'vitest';
import type { JournalBatch } from '../../electron/contract/monitoring/journal.ts';
import { filterJournalLines } from './filter.ts';
import {
  appendJournalLines,
  firstLineCursor,
  lastLineCursor,
  type JournalLine,
  MAX_JOURNAL_LINES,
  journalLinesOfBatch,
} from './lines.ts';

const line = (sourceId: string, atUnixMs: number, text = 'said', level = 30): JournalLine => ({
  sourceId,
  position: `${atUnixMs}`,
  atUnixMs,
  level,
  line: text,
  identifier: null,
  leftOut: 0,
});
const times = (lines: readonly JournalLine[]) => lines.map(({ atUnixMs }) => atUnixMs);

it('the log view inserts late lines in time order, and limits the number of lines', () => {
  const before = [1, 4, 6, 9].map((at) => line('a', at));
  expect(times(appendJournalLines(before, [line('b', 5), line('b', 7), line('b', 10)]))).toEqual([
    1, 4, 5, 6, 7, 9, 10,
  ]);
  expect(appendJournalLines(before, [])).toBe(before);
  const many = Array.from({ length: MAX_JOURNAL_LINES }, (_, at) => line('a', at));
  expect(times(appendJournalLines(many, [line('a', MAX_JOURNAL_LINES)])).at(0)).toBe(1);
});

it("the log viewer shows how many lines of a log source were skipped once, before that source's next line", () => {
  const { leftOut: _none, ...entry } = line('a', 1);
  const source = { answeredAtUnixMs: 1, problem: null, note: null, clockOffsetMs: 0 };
  const batch: JournalBatch = {
    entries: [entry, { ...entry, position: '2' }, { ...entry, sourceId: 'b' }],
    sources: [
      { ...source, sourceId: 'a', skippedLines: 7 },
      { ...source, sourceId: 'b', skippedLines: 0 },
    ],
  };
  expect(journalLinesOfBatch(batch).map(({ leftOut }) => leftOut)).toEqual([7, 0, 0, 0]);
});

it("the log viewer's paging cursors hold the first and the last loaded position of each log source", () => {
  const lines = [line('a', 1), line('b', 2), line('a', 3)];
  expect(firstLineCursor(lines)).toEqual({ atUnixMs: 1, positions: { a: '1', b: '2' } });
  expect(lastLineCursor(lines)).toEqual({ atUnixMs: 3, positions: { a: '3', b: '2' } });
  expect(lastLineCursor([])).toBeNull();
});

it('the log view filters by words, excluded words, level and source', () => {
  const lines = [line('a', 1, 'Disk full', 50), line('a', 2, 'disk slow', 40), line('b', 3, 'elected')];
  const filtered = (text: string, level = 0, hidden: string[] = []) =>
    times(filterJournalLines(lines, { text, level, hidden: new Set(hidden) }));
  expect(filtered('')).toEqual([1, 2, 3]);
  expect(filtered('DISK')).toEqual([1, 2]);
  expect(filtered('disk -full')).toEqual([2]);
  expect(filtered('"disk full"')).toEqual([1]);
  expect(filtered('', 50)).toEqual([1]);
  expect(filtered('', 0, ['a'])).toEqual([3]);
});

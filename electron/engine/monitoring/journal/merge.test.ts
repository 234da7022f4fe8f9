import { expect, it } from 'vitest';
import { mergeJournalEntries } from './merge.ts';

const entry = (sourceId: string, atUnixMs: number, position: string) => ({
  sourceId,
  atUnixMs,
  position,
  level: null,
  line: '',
  identifier: null,
});

it('log lines from several sources are merged by time, and a source whose clock was set back keeps its own order', () => {
  const steady = [entry('a', 10, 'a1'), entry('a', 20, 'a2'), entry('a', 30, 'a3')];
  const setBack = [entry('b', 25, 'b1'), entry('b', 5, 'b2'), entry('b', 40, 'b3')];
  const merged = mergeJournalEntries([steady, setBack, []]).map(({ position }) => position);
  expect(merged).toEqual(['a1', 'a2', 'b1', 'b2', 'a3', 'b3']);
});

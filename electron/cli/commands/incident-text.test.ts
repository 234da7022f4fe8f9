import { expect, test } from 'vitest';
import { explain } from '../../engine/incidents/causes/pure/explain.ts';
import { calmDown, end, facts, suffer } from '../../engine/incidents/causes/pure/records-under-test.ts';
import { detailsOf, summaryOf } from './incident-text.ts';

test('the summary of several causes fits a screen of 80 by 24, and only the details list what is ruled out', () => {
  calmDown();
  suffer([1, 2], { commitP99Ms: 2000, fsyncP50Ms: 1900, longestSyncMs: 1950, diskUsedRatio: 0.9, deniedCalls: 5 });
  end(3, 'killed');
  const summary = summaryOf(explain(facts));
  expect(summary.flatMap((line) => line.match(/.{1,80}/g)).length).toBeLessThan(24);
  expect(summary).toEqual(expect.arrayContaining(['Effect', 'Causes', 'What to do']));
  expect(summary).not.toContain('Ruled out');
  expect(JSON.stringify(detailsOf(explain(facts)))).toContain('Ruled out');
});

test('the summary says so if it has no room for what is not known', () => {
  calmDown();
  end(3, 'killed');
  const lastLine = (count: number) =>
    summaryOf({ ...explain(facts), notKnown: Array.from({ length: count }, (_, at) => `db${at} is off.`) }).at(-1);
  expect(lastLine(30)).toContain('not known');
  expect(lastLine(0)).not.toContain('not known');
});

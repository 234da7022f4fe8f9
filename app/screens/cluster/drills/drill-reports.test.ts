import { expect, it } from 'vitest';
import type { DrillRun } from '../../../../electron/contract/drills/drills.ts';
import { drillTrendsOf } from './drill-reports.tsx';

const run = (drill: string, writeGapMs?: number) => ({ drill, writeGapMs }) as DrillRun;

it('the trend of how long writes stopped in a failure drill is shown only for drills that ran more than once, and keeps unmeasured runs unknown', () => {
  expect(drillTrendsOf([run('a', 300), run('b', 1), run('a'), run('a', 1100)])).toMatchObject([
    { drill: 'a', points: [{ ms: 1100 }, { ms: null }, { ms: 300 }], latestMs: 300, medianMs: 700, worstMs: 1100 },
  ]);
});

/** Every limit of a drill, at its value and one step beyond: in the file, in the verdict and in the abort conditions. */
import { describe, expect, test } from 'vitest';
import type { DrillMetrics } from '../../../contract/drills/drills.ts';
import type { DrillVitals } from './aborts.ts';
import { parseDrill } from './drill-file.ts';
import { Ended, drillVerdictOf } from './verdict.ts';

const drill = (rest: string, steps = '{wait: 1 s}') =>
  parseDrill(`name: mine\nsteps: [${steps}]\n${rest}`, 'mine.yaml');
const LOCK_STEP = '{pause client: lock holder, for: 2 s}';

describe('a chaos drill file', () => {
  test.for([
    ['expect: {leader changes: N}', 199, 200],
    ['expect: {p99 latency: N ms}', 1400, 1401],
    ['expect: {errors: N %}', 100, 101],
    ['expect: {write gap: N ms}', 3_600_000, 3_600_001],
    ['expect: {write gap: N failovers}', 100, 101],
    ['expect: {write gap: N failover}', 1, 0],
    ['abort: {leader changes: N}', 199, 200],
    ['abort: {nodes down: N}', 31, 32],
    ['abort: {errors: N %}', 100, 101],
    ['abort: {write gap: N ms}', 3_600_000, 3_600_001],
    ['budget: N ms', 3_600_000, 3_600_001],
    ['budget: N ms', 1000, 999],
    ['expect: {lost writes: N}', 0, 1],
  ] as const)('accepts "%s" with %i but not with %i', ([entry, taken, refused]) => {
    expect(() => drill(entry.replace('N', String(taken)))).not.toThrow();
    expect(() => drill(entry.replace('N', String(refused)))).toThrow('mine.yaml, line 3');
  });

  test('accepts 300 steps but not 301, however they are repeated', () => {
    const repeated = (times: number) => `{repeat: ${times}, steps: [{wait: 1 s}]}`;
    expect(drill('', repeated(300)).steps).toHaveLength(300);
    for (const steps of [repeated(301), `${repeated(300)}, {wait: 1 s}`, `{repeat: 7, steps: [${repeated(43)}]}`])
      expect(() => drill('', steps)).toThrow('300');
  });

  test('accepts a name of 63 characters but not of 64', () => {
    const named = (length: number) => () =>
      parseDrill(`name: ${'a'.repeat(length)}\nsteps: [{wait: 1 s}]`, 'mine.yaml');
    expect(named(63)).not.toThrow();
    expect(named(64)).toThrow('"name"');
  });
});

describe('the result of a chaos drill', () => {
  const clean: DrillMetrics = {
    operations: 1000,
    writes: 500,
    errors: 0,
    errorKinds: [],
    writeGapMs: 20,
    writeGaps: [],
    lateWrites: 0,
    p50Ms: 2,
    p99Ms: 5,
    leaderChanges: 0,
    lostWrites: 0,
    linearizable: true,
    staleLockWrites: 0,
    watches: { checks: 500, violations: 0, first: null },
    leases: { checks: 9, violations: 0, first: null },
    counterexample: [],
    seconds: [],
  };
  const verdict = (limits: string, seen: Partial<DrillMetrics>, ended: Ended | null = null, unhealed: string[] = []) =>
    drillVerdictOf(drill(`expect: {${limits}}`, LOCK_STEP).expect, { figures: { ...clean, ...seen }, ended, unhealed })
      .verdict;

  test.for([
    ['write gap: 3 s', 'writeGapMs', 3000],
    ['write gap: 2 failovers', 'writeGapMs', 1180],
    ['p99 latency: 250 ms', 'p99Ms', 250],
    ['errors: 2 %', 'errors', 20],
    ['errors: 0 %', 'errors', 0],
    ['leader changes: 2', 'leaderChanges', 2],
    ['leader changes: 0', 'leaderChanges', 0],
    ['', 'lostWrites', 0],
    ['', 'staleLockWrites', 0],
  ] as const)('that expects "%s" is a pass with %s at %i, and a failure with one more', ([limits, figure, most]) => {
    expect([most, most + 1].map((seen) => verdict(limits, { [figure]: seen }))).toEqual(['pass', 'fail']);
  });

  test.for(['watches', 'leases'])('depends on the checks of %s, even if the file omits them', (figure) => {
    const verdicts = [1, null].map((violations) => verdict('', { [figure]: { checks: 1, violations, first: null } }));
    expect(verdicts).toEqual(['fail', 'unknown']);
  });

  test('is unknown if a measurement is missing or the cluster was not seen to recover', () => {
    const unknowns = [{ lostWrites: null }, { linearizable: null }, { p99Ms: null }, { operations: 0 }];
    for (const seen of unknowns) expect(verdict('p99 latency: 1 s, errors: 1 %', seen)).toBe('unknown');
    expect(verdict('', {}, null, ['node-1 does not answer.'])).toBe('unknown');
    expect(verdict('write gap: 1 s', { writeGapMs: 2000, lostWrites: null })).toBe('fail');
  });

  test('that ended early is a failure only if a consistency guarantee is broken', () => {
    const ended = new Ended('aborted', 'the drill was stopped');
    const seen = [{}, { writeGapMs: 2000 }, { lostWrites: 1 }, { linearizable: false }];
    expect(seen.map((one) => verdict('write gap: 1 s', one, ended))).toEqual(['aborted', 'aborted', 'fail', 'fail']);
  });
});

describe("a chaos drill's abort condition", () => {
  const calm: DrillVitals = { elapsedMs: 0, longestGapMs: 0, recentErrors: 0, leaderChanges: 0, nodesDown: 0 };

  test.for([
    ['', 'longestGapMs', 30_000],
    ['', 'elapsedMs', 300_000],
    ['budget: 20 s', 'elapsedMs', 20_000],
    ['abort: {write gap: 2 s}', 'longestGapMs', 2000],
    ['abort: {write gap: 40 s}', 'longestGapMs', 40_000],
    ['abort: {errors: 20 %}', 'recentErrors', 20],
    ['abort: {errors: 29 %}', 'recentErrors', 29],
    ['abort: {leader changes: 3}', 'leaderChanges', 3],
    ['abort: {nodes down: 0}', 'nodesDown', 0],
  ] as const)('under "%s" allows %s at %i and not one more', ([entry, figure, most]) => {
    const met = (seen: number) => drill(entry).aborts.filter((one) => one.isMet({ ...calm, [figure]: seen })).length;
    expect([met(most), met(most + 1)]).toEqual([0, 1]);
  });
});

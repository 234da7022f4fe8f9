import { beforeEach, expect, test } from 'vitest';
import type { DrillMetrics } from '../../../contract/drills/drills.ts';
import { calmDown, end, facts } from '../../incidents/causes/records-under-test.ts';
import type { DrillFileSection } from '../file/entries.ts';
import { expectationLimitKinds } from '../file/expectations.ts';
import { drillVerdictOf } from '../file/verdict.ts';
import { type Disturbances, judgeDisturbances, realIncidentsIn } from './disturbances.ts';

beforeEach(calmDown);

test("a chaos drill's report names a node that died unexpectedly during the drill, with the cause", () => {
  end(2, 'killed');
  const incidents = realIncidentsIn(facts, []);
  expect(incidents).toMatchObject([{ cause: 'killed', fromMs: 5000, toMs: 15_000 }]);
  expect(incidents[0]?.text).toContain('node-2 on db2 was killed');
});

test('a node that a chaos drill stops on purpose is not reported as an unplanned failure', () => {
  end(2, 'stopped');
  expect(realIncidentsIn(facts, [])).toHaveLength(1);
  expect(realIncidentsIn(facts, [{ step: '', startedAtMs: 4000, endedAtMs: 6000, outcome: 'done' }])).toEqual([]);
});

const span = (from: number, to: number) => ({ fromMs: from * 1000, toMs: to * 1000 });
const crash = (from: number, to: number) => ({
  cause: 'killed',
  title: 'Killed',
  text: 'node-2 was killed',
  ...span(from, to),
});
/** Writes stop from second 10 to 16, and from 40 to 43. */
const figures = {
  operations: 1000,
  errors: 90,
  p99Ms: 900,
  leaderChanges: 2,
  writeGapMs: 6000,
  writeGaps: [span(10, 16), span(40, 43)],
  seconds: Array.from({ length: 60 }, (_, second) => {
    const isStopped = (second >= 10 && second < 16) || (second >= 40 && second < 43);
    return { second, writes: isStopped ? 0 : 20, errors: isStopped ? 10 : 0, slowestMs: isStopped ? 1000 : 5 };
  }),
} as DrillMetrics;

function summaryOf(name: keyof typeof expectationLimitKinds, limit: number, given: Partial<Disturbances>): string {
  const section = { time: () => ({ toMs: limit }), share: () => limit, count: () => limit };
  const judge = expectationLimitKinds[name](section as unknown as DrillFileSection, name);
  const rules = [{ name, wanted: 'less', isGuarantee: false, judge }];
  const disturbances = { incidents: [], stall: span(0, 0), ...given };
  const { spoiled, remarks } = judgeDisturbances(disturbances, { expect: rules, figures });
  return [drillVerdictOf(rules, { figures, ended: spoiled, unhealed: [] }).summary, ...remarks].join(' ');
}

test.each([
  ['write gap', 4000],
  ['errors', 0.05],
  ['p99 latency', 100],
  ['leader changes', 1],
] as const)('a drill that misses its %s limit is inconclusive only if a real crash coincided', (name, limit) => {
  expect(summaryOf(name, limit, { incidents: [crash(10, 15)] })).toMatch(/^Unknown: .* spoiled.* node-2 was killed/i);
  expect(summaryOf(name, limit, { incidents: [crash(25, 30)] })).toMatch(/^Fail.* real incident .* node-2 was killed/i);
});

test('a chaos drill with an unplanned node crash still fails if it also missed its limit at another time, and passes if it met the limit', () => {
  expect(summaryOf('write gap', 2000, { incidents: [crash(10, 15)] })).toMatch(/^Fail/i);
  expect(summaryOf('write gap', 7000, { incidents: [crash(10, 15)] })).toMatch(/^Pass.* node-2 was killed/i);
});

test.each([
  [span(10, 15), /^Unknown: .* computer stalled for 5 s/i],
  [span(25, 30), /^Fail.* computer stalled for 5 s/i],
  [span(10, 12), /^Fail[^.]*\.$/i],
])('a freeze %j of the measuring computer excuses only write downtime it mostly covers', (stall, summary) => {
  expect(summaryOf('write gap', 4000, { stall })).toMatch(summary);
});

test("if the nodes' event recordings were not read, a chaos drill's summary says that it is unknown whether unplanned failures happened", () => {
  expect(summaryOf('write gap', 7000, { incidents: undefined })).toMatch(/^Pass.* not known whether a real incident/i);
});

import { beforeEach, expect, test } from 'vitest';
import { calmDown, end, facts } from '../../incidents/causes/records-under-test.ts';
import { describeDisturbance, realIncidentsIn } from './disturbances.ts';

beforeEach(calmDown);

test('a node that dies during a drill is named with its cause', () => {
  end(2, 'killed');
  const incidents = realIncidentsIn(facts, []);
  expect(incidents).toMatchObject([{ cause: 'killed', fromMs: 5000, toMs: 15_000 }]);
  expect(describeDisturbance({ incidents, stallMs: 0, writeGapMs: 0 })).toContain('node-2 on db2 was killed');
});

test("a stop by one of the drill's steps is not a real incident", () => {
  end(2, 'stopped');
  expect(realIncidentsIn(facts, [])).toHaveLength(1);
  expect(realIncidentsIn(facts, [{ step: '', startedAtMs: 4000, endedAtMs: 6000, outcome: 'done' }])).toEqual([]);
});

test.each([
  [600, 700, false],
  [2000, 2500, true],
  [2000, 30_000, false],
])("the console's stall of %i ms affects a write gap of %i ms: %s", (stallMs, writeGapMs, isNamed) => {
  expect(describeDisturbance({ incidents: [], stallMs, writeGapMs }) !== null).toBe(isNamed);
});

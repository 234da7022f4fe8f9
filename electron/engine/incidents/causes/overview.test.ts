import { beforeEach, expect, test } from 'vitest';
import type { RecordedSample } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, node, suffer } from './records-under-test.ts';

beforeEach(() => {
  calmDown();
  end(1, 'stopped');
  end(2, 'stopped');
  suffer([3], { hasQuorum: 0, writes: 0, decidedUpTo: 600 });
});

const between = (from: number, to: number) => explainIncident({ ...facts, fromUnixMs: at(from), toUnixMs: at(to) });

function set(figures: Partial<RecordedSample>, from: number, to: number): void {
  for (const sample of node(3).samples.slice(from + 1, to + 1)) Object.assign(sample, figures);
}

test("the post-mortem's title and duration include a node that is still down", () => {
  node(3).samples.length = 46;
  node(3).lastRun = { way: 'stopped', text: 'was stopped', agoMs: 15_000 };
  const { report } = between(15, 60);
  expect(report?.title).toMatch(/^Writes stopped: .*; node-3 is still down$/);
  expect(report?.figures[0]).toEqual({
    label: 'Clients affected for',
    value: '25 s',
    note: 'so far; node-3 is still down',
  });
  expect(report?.figures).toContainEqual({ label: 'Main effect lasted', value: '10 s', note: '' });
});

test.each([
  [60, 'another problem continues', '20 s', 'so far; ongoing: conditional writes kept failing'],
  [50, '1 other problem', '20 s', 'in total'],
])("a post-mortem's title and duration cover client trouble until second %i", (to, ending, value, note) => {
  set({ failedComparisons: 5 }, to - 10, to);
  const { report } = between(15, 60);
  expect(report?.title.split('; ')[1]).toBe(ending);
  expect(report?.figures[0]).toMatchObject({ value, note });
});

test.each([
  [70, true],
  [1200, undefined],
])('post-mortems of all periods around an fsync spike of %i ms judge it alike', (ms, isOrdinary) => {
  set({ fsyncP50Ms: ms, commitP99Ms: ms }, 44, 48);
  for (const { causes } of [between(44, 48), between(38, 60), between(5, 60)])
    expect(causes.filter(({ cause }) => cause === 'slowDisk').map((one) => one.isOrdinary)).toEqual([isOrdinary]);
  expect(between(44, 48).verdict).toBe(between(38, 60).verdict);
});

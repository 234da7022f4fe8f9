import { beforeEach, expect, test } from 'vitest';
import { explain } from './explain.ts';
import { calmDown, facts, hear, named, node, nothing, suffer } from './records-under-test.ts';

beforeEach(() => {
  calmDown();
  Object.assign(node(2), { samples: [], problem: 'It timed out.', isHostReachable: false });
});

test('late heartbeats locate a slow link without the record of its node', () => {
  hear(2, (second) => (second % 3 === 0 ? { heartbeats: 2, roundTripMs: 2000 } : nothing(0)));
  suffer([1, 3], { hasQuorum: 0, decidedUpTo: 600, writes: 0 });
  const { report, causes } = explain(facts);
  expect(report?.title).toBe('Writes stopped: slow network or host at node-2');
  expect(causes[0]?.nextStep).toContain('network of db2');
  expect(report?.figures[0]?.note).toBe('records are incomplete');
  expect(report?.timeline.map(({ text }) => text)).toContain(
    'The effect on clients ended on the nodes with a flight record.',
  );
});

test('one late heartbeat after a silence is not a slow link', () => {
  hear(2, (second) => (second === 9 ? { roundTripMs: 9000 } : nothing(second)));
  expect(named()).toEqual(['unheard 2']);
});

test('the report makes no claim about writes that were not recorded', () => {
  suffer([3], { lateMs: 900, cpuWaitMs: 900 });
  const { report } = explain(facts);
  expect(report?.title).toBe('node-3 starved of CPU');
  expect(report?.figures).toContainEqual(expect.objectContaining({ label: 'Writes per second', value: 'at least 20' }));
});

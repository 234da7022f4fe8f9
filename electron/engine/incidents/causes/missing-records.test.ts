import { beforeEach, expect, test } from 'vitest';
import { explainIncident } from './explain.ts';
import { calmDown, facts, hear, named, node, nothing, suffer } from './records-under-test.ts';

beforeEach(() => {
  calmDown();
  Object.assign(node(2), { samples: [], problem: 'It timed out.', isHostReachable: false });
});

test('late heartbeats locate a slow link without the record of its node', () => {
  hear(2, (second) => (second % 3 === 0 ? { heartbeats: 2, roundTripMs: 2000 } : nothing(0)));
  suffer([1, 3], { hasQuorum: 0, decidedUpTo: 600, writes: 0 });
  const { report, causes } = explainIncident(facts);
  expect(report?.title).toBe('Writes stopped: slow network or host at node-2');
  expect(causes[0]?.nextStep).toContain('network of db2');
  expect(report?.figures[0]).toMatchObject({ value: 'at least 10 s', note: 'records are incomplete' });
  expect(JSON.stringify(report?.timeline)).toContain('at node-2) was last observed');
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
  const { report } = explainIncident(facts);
  expect(report?.title).toBe('node-3 starved of CPU');
  expect(report?.figures).toContainEqual(expect.objectContaining({ label: 'Writes per second', value: 'at least 20' }));
});

test.each([
  [5, 20, ['linkLossy 2']],
  [0, 20, []],
  [5, 900, ['linkSlow 2']],
])(
  'late heartbeats with %i retransmissions per second and round trips of %i ms are %j',
  (tcpRetransmits, roundTripMs, causes) => {
    for (const { samples } of facts.nodes) for (const sample of samples) sample.tcpRetransmits = 0;
    hear(2, () => ({ heartbeats: 9, silentMs: 450, roundTripMs }));
    suffer([1, 3], { tcpRetransmits });
    expect(named()).toEqual(causes);
  },
);

test('retransmissions to a dead host are not packet loss', () => {
  for (const { samples } of facts.nodes) for (const sample of samples) sample.tcpRetransmits = 0;
  hear(2, nothing);
  suffer([1, 3], { tcpRetransmits: 5 });
  expect(named()).toEqual(['unheard 2']);
});

test('the longest of several outages is a lower bound', () => {
  suffer([3], { hasQuorum: 0 });
  Object.assign(node(3).samples[39] ?? {}, { longestPauseMs: 4000 });
  expect(explainIncident(facts).report?.figures[0]).toEqual({
    label: 'Longest outage',
    value: 'at least 10 s',
    note: 'and once more, 14 s in total; records are incomplete',
  });
});

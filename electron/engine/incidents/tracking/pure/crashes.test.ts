import { beforeEach, expect, test } from 'vitest';
import type { NodeRunEnd } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { healthProblemOf } from '../../../../../cluster-node/shared/judgement/health-problem.ts';
import { at, calmDown, facts, node, suffer } from '../../causes/records-under-test.ts';
import { crashesIn } from './crashes.ts';
import { IncidentLog } from './incident-log.ts';

let log: IncidentLog;
beforeEach(() => {
  calmDown();
  log = new IncidentLog();
});

/** Reads a record with these exits of 200 ms, and returns the titles of all incidents. */
function read(seconds: readonly number[], end: Partial<NodeRunEnd> = {}): string[] {
  const lastRun = { way: 'killed', text: 'was killed', agoMs: 200, ...end } as const;
  node(2).events = seconds.map((second) => ({ atUnixMs: at(second), kind: 'runBegan', text: '', lastRun }));
  const found = crashesIn({ ...facts, toUnixMs: at(9000) }, { ...facts, name: 'orders' });
  log.change((symptoms) => symptoms.merge(found, at(9000)));
  return log.incidents.map(({ title }) => title);
}

test.each<[Partial<NodeRunEnd>, number]>([
  [{ way: 'killed' }, 1],
  [{ way: 'outOfMemory' }, 1],
  [{ way: 'failed', exitReason: 'crashed' }, 1],
  [{ way: 'hostRestarted', isUnclean: true }, 1],
  [{ way: 'hostRestarted' }, 0],
  [{ way: 'stopped' }, 0],
])('a node exit %j opens %i incidents', (end, count) => expect(read([20], end)).toHaveLength(count));

test('a series of node crashes is one incident, in whichever order and however often the exits are read', () => {
  expect(read([1000, 20])).toHaveLength(2);
  expect(read([20, 60, 500])).toEqual(['node-2 of orders crashed 4 times']);
  expect(read([500, 5000])).toEqual(['node-2 of orders crashed', 'node-2 of orders crashed 4 times']);
  expect(log.incidents[1]).toMatchObject({ incidentId: 1, endedAtUnixMs: at(1000), crashes: { length: 4 } });
});

test('a series of crashes does not absorb another incident that lies between them', () => {
  const orders = { id: facts.clusterId, clusterId: facts.clusterId, name: 'orders', hostId: null };
  const first = { ...orders, id: node(1).nodeId, name: 'node-1 of orders', hostId: node(1).hostId };
  const text = ['is', 'was'] as const;
  const troubles = [healthProblemOf('nodeCutOff', first, { text }), healthProblemOf('noMargin', orders, { text })];
  for (let second = 200; second <= 280; second++) {
    const seen = { atUnixMs: at(second), troubles: second <= 260 ? troubles : [] };
    log.change((symptoms) => symptoms.take({ ...seen, isUnknown: () => false, isPlanned: () => false }, 5000));
  }
  expect(read([20, 500])).toEqual([
    'node-1 of orders lost contact with the leader',
    'node-2 of orders crashed 2 times',
  ]);
  expect(log.incidents.map(({ symptoms = [] }) => symptoms.length)).toEqual([1, 0]);
});

test("a host's maintenance mode suppresses the incident for a reboot, but not for a node that is killed without a reboot", () => {
  suffer([2], { inMaintenance: 2 });
  expect(read([25], { way: 'hostRestarted', isUnclean: true })).toEqual([]);
  node(2).lastRun = { way: 'killed', text: 'was killed', agoMs: 35_000 };
  expect(read([])).toEqual([]);
  node(2).lastRun = null;
  expect(read([25])).toEqual(['node-2 of orders crashed']);
});

test("an incident does not call a node's kill by an operator a crash, even if the operator's action becomes known only later", () => {
  expect(read([20])).toEqual(['node-2 of orders crashed']);
  const { nodeId } = node(2);
  facts.acts = [{ kind: 'nodeKill', title: '', who: 'ada', why: null, nodeId, fromUnixMs: at(19), toUnixMs: at(20) }];
  expect(read([20])).toEqual(['node-2 of orders was killed']);
  expect(read([20, 60])).toEqual(['node-2 of orders crashed once and was killed once']);
  expect(log.incidents[0]?.crashes?.map(({ isKill }) => isKill)).toEqual([true, undefined]);
});

test('a node exit for a different reason opens a new incident, but a crash whose reason becomes known later does not', () => {
  read([20], { way: 'failed', exitReason: 'accessDenied' });
  expect(read([51], { way: 'failed', exitReason: 'diskFailed' })).toHaveLength(2);
  expect(read([54], { way: 'killed' })).toHaveLength(3);
  expect(read([54], { way: 'outOfMemory' })).toHaveLength(3);
});

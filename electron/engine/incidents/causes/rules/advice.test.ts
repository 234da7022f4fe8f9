import { beforeEach, expect, test } from 'vitest';
import { incidentFindingsByRole } from '../../../../shared/post-mortem.ts';
import { explainIncident } from '../explain.ts';
import { at, calmDown, facts, node, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

const steps = () =>
  incidentFindingsByRole(explainIncident(facts))
    .todo.map(({ nextStep }) => nextStep)
    .join('\n');

test.each([0, 1])('a post-mortem advises on each of two leaking clients, at %i refusals/s', (overloadedCalls) => {
  suffer([2], { overloadedCalls });
  facts.toUnixMs = at(35);
  const held = { address: '10.0.0.7', user: null, connections: 1, watches: 9e4, leases: 9e4, bufferedBytes: 0 };
  const holdings = (['watches', 'leases'] as const).map((resource) => ({
    ...held,
    certificate: `leaks-${resource}`,
    excessive: [resource],
  }));
  const lists = { clients: [], methods: [], prefixes: [], slowest: [], largest: [], holdings };
  node(2).traffic = [{ atUnixMs: at(30), spanMs: 10_000, ...lists }];
  expect(steps()).toMatch(/block leaks-watches.*\n.*raise the quota.*block leaks-leases/);
  expect(explainIncident(facts).effect !== null).toBe(overloadedCalls > 0);
});

test('the post-mortem gives separate advice for authentication failures and for permission denials', () => {
  suffer([2], { unauthenticatedCalls: 1, deniedCalls: 1 });
  expect(steps()).toMatch(/password.*\n.*permission/);
});

test('the advice for a client with a revoked certificate is to issue a new one', () => {
  suffer([2], { revokedHandshakes: 1 });
  expect(steps()).toContain('issue a new certificate');
});

test.each([
  [0.9, 'add memory on db2'],
  [0.3, 'raise the quota'],
])('if the storage quota shrinks with %d of memory in use, the advice is to %s', (memoryUsedRatio, step) => {
  for (const sample of node(2).samples) sample.quotaBytes = 100e6;
  suffer([2], { isMemoryShort: 1, storeBytes: 17e6, quotaBytes: 16e6, memoryUsedRatio });
  expect(steps()).toContain(step);
});

test.each([
  [9000, ['showHost', 'readRunbook']],
  [2000, ['showHost', 'moveNode']],
])('for a disk that recovered from an fsync of %i ms, the post-mortem offers %j', (longestSyncMs, kinds) => {
  suffer([2], { longestSyncMs, commitP99Ms: 2000 });
  expect(explainIncident(facts).causes[0]?.remedies?.map(({ kind }) => kind)).toEqual(kinds);
});

test('the post-mortem gives one shared piece of advice for nodes that are starved of CPU together', () => {
  suffer([1, 2, 3], { commitP99Ms: 1500, lateMs: 700, cpuWaitMs: 700, longestPauseMs: 200 });
  expect(steps()).toMatch(/^Raise any CPU limit on node-1, node-2 and node-3 .* on db1, db2 and db3\.$/);
});

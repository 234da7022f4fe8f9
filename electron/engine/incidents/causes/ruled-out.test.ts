import { beforeEach, expect, test } from 'vitest';
import type { RecordedSample } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { explain } from './explain.ts';
import { calmDown, end, facts, hear, named, node, suffer } from './records-under-test.ts';

beforeEach(calmDown);

const ruledOut = () => explain(facts).ruledOut.map(({ cause }) => cause);

test.each<[string, Partial<RecordedSample>, string]>([
  ['outOfMemory', { cgroupMemoryRatio: 0.99 }, 'control group'],
  ['memoryPressure', { memoryUsedRatio: 0.96 }, "host's memory"],
  ['outOfMemory', { heapUsedRatio: 0.95 }, 'heap'],
  ['slowDisk', { longestSyncMs: 326 }, '326 ms'],
  ['slowDisk', { fsyncP50Ms: 50 }, '50 ms'],
  ['diskFull', { diskUsedRatio: 0.85 }, '85'],
  ['cpuStarved', { cpuWaitMs: 400 }, 'wait for a CPU'],
  ['cpuStarved', { cpuRatio: 0.95 }, 'busy'],
  ['paused', { longestPauseMs: 260 }, '260 ms'],
  ['clientsUnauthorized', { revokedHandshakes: 1 }, 'once'],
  ['certificatesExpired', { expiredHandshakes: 1 }, 'once'],
  ['requestRefused', { tooLargeCalls: 1 }, 'once'],
  ['failover', { believedLeader: 2, leaderBallot: 9 }, 'Failover'],
])('%s is not ruled out beside %j', (cause, figures, words) => {
  Object.assign(node(2).samples[25]!, figures);
  expect(ruledOut()).not.toContain(cause);
  expect(explain(facts).notKnown.join()).toContain(words);
});

test.each([
  ['outOfMemory', 'cgroupMemoryRatio'],
  ['slowDisk', 'fsyncP50Ms'],
  ['diskFull', 'diskUsedRatio'],
  ['cpuStarved', 'cpuRunMs'],
] as const)('%s is not ruled out if one node lacks %s', (cause, figure) => {
  for (const sample of node(2).samples) sample[figure] = null;
  expect(ruledOut()).not.toContain(cause);
});

test.each([
  ['linkSlow', { roundTripMs: 400 }],
  ['linkCut', { silentMs: 500 }],
  ['linkLossy', { lostHeartbeats: 1 }],
])('%s is not ruled out by the good links beside a bad one', (cause, figures) => {
  hear(2, (second) => (second === 5 ? figures : {}), [1]);
  expect(ruledOut()).not.toContain(cause);
});

test('coarse samples rule out only what their peaks would show, and give approximate figures', () => {
  suffer([1], { commitP99Ms: 900 });
  for (const one of facts.nodes)
    one.samples = one.samples.flatMap((sample, second) => (second % 10 === 0 ? { ...sample, spanMs: 10_000 } : []));
  expect(ruledOut().filter((cause) => /^(paused|cpuStarved|linkSlow)$/.test(cause))).toEqual(['paused']);
  expect(explain(facts).report?.figures[0]?.value).toBe('about 10 s');
  expect(explain(facts).report?.figures[1]?.note).toMatch(/^of about \d/);
});

test('stalls in a full control group are blamed on memory', () => {
  suffer([1], { cgroupMemoryRatio: 1.02, longestPauseMs: 700, lateMs: 800, commitP99Ms: 900 });
  expect(named()).toEqual(['memoryPressure 1']);
});

test('memory is not ruled out for a node that froze until its watchdog fired', () => {
  end(2, 'failed', { exitReason: 'watchdog' });
  expect(ruledOut()).not.toContain('memoryPressure');
  node(2).samples[22]!.cgroupMemoryRatio = 0.4;
  expect(explain(facts).notKnown.join()).toContain('node-2 has a memory limit');
  node(2).samples[20]!.cgroupMemoryRatio = 0.95;
  expect(named()[0]).toBe('memoryPressure 2');
});

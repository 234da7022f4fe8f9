import { expect, test } from 'vitest';
import {
  type RecordedSample,
  recordedSampleSchema,
} from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { indexIncidentFacts } from '../facts.ts';
import { slowDiskRule } from './slow-disk.ts';

type Figures = Partial<RecordedSample>;

const START_UNIX_MS = Date.UTC(2026, 2, 1, 14, 0, 0);
const seconds = (count: number, figures: Figures) => Array.from({ length: count }, () => figures);

/** Twenty seconds of one node. `trouble` has a sample for each second from the tenth on. */
function factsWith(trouble: readonly Figures[], usually: Figures = {}) {
  const calm = { spanMs: 1000, fsyncP50Ms: 1, longestSyncMs: 2, longestPauseMs: 0, peers: [], ...usually };
  const samples = Array.from({ length: 20 }, (_, second) =>
    recordedSampleSchema.parse({ atUnixMs: START_UNIX_MS + (second + 1) * 1000, ...calm, ...trouble[second - 10] }),
  );
  const period = { fromUnixMs: START_UNIX_MS, toUnixMs: START_UNIX_MS + 20_000 };
  const names = { nodeId: 'n-00000001', name: 'node-1', hostId: 'h-00000001', hostName: 'db1', memberSlot: 1 };
  const node = { ...names, samples, events: [], readAtUnixMs: period.toUnixMs, lastRun: null, problem: null };
  const timing = { heartbeatMs: 50, electionTimeoutMs: 300 };
  return indexIncidentFacts(
    { clusterId: 'c-00000001', ...period, ...timing, nodes: [node], acts: [], faults: [] },
    'UTC',
  );
}

const found = (trouble: readonly Figures[], usually?: Figures) =>
  slowDiskRule.find(factsWith(trouble, usually), 'slowDisk');

test('the post-mortem detects slow fsyncs, with their start and end, if they last two seconds, but not one', () => {
  expect(found(seconds(2, { fsyncP50Ms: 200 }))).toMatchObject([
    { fromUnixMs: START_UNIX_MS + 10_000, toUnixMs: START_UNIX_MS + 12_000, nodes: [{ name: 'node-1' }] },
  ]);
  expect(found(seconds(1, { fsyncP50Ms: 200 }))).toEqual([]);
});

test.for([1, 40])('a post-mortem calls a disk that usually takes %i ms slow from 50 ms on', (usualMs) => {
  const counts = [49, 50].map((ms) => found(seconds(3, { fsyncP50Ms: ms }), { fsyncP50Ms: usualMs }).length);
  expect(counts).toEqual([0, 1]);
});

test("the post-mortem does not count the time in which the node's process was paused as fsync latency", () => {
  expect(found(seconds(3, { fsyncP50Ms: 200, longestPauseMs: 151 }))).toEqual([]);
  expect(found(seconds(3, { fsyncP50Ms: 200, longestPauseMs: 150 }))).toHaveLength(1);
});

test('the post-mortem takes one fsync of half a second for a disk stall, unless the process was paused in that sample or the one before', () => {
  expect([499, 500].map((longestSyncMs) => found([{ longestSyncMs }]).length)).toEqual([0, 1]);
  expect(found([{ longestSyncMs: 3000, longestPauseMs: 2900 }])).toEqual([]);
  expect(found([{ longestPauseMs: 2900 }, { longestSyncMs: 3000 }])).toEqual([]);
  expect(found([{ longestPauseMs: 2900 }, {}, { longestSyncMs: 3000 }])).toHaveLength(1);
});

test("the post-mortem treats fsyncs that take only a few times as long as the process's pauses as a possible symptom of CPU starvation", () => {
  const isSymptom = (longestPauseMs: number) =>
    found(seconds(3, { fsyncP50Ms: 200, longestPauseMs }))[0]?.symptomOf?.includes('cpuStarved');
  expect([isSymptom(49), isSymptom(50)]).toEqual([false, true]);
});

test('the post-mortem does not rule out a slow disk if the cluster status calls its fsyncs slow, even while the process pauses', () => {
  expect(slowDiskRule.sign?.(factsWith(seconds(3, { fsyncP50Ms: 200, longestPauseMs: 190 })), 'slowDisk')).toContain(
    '200 ms per sync',
  );
  expect(slowDiskRule.against(factsWith([], { fsyncP50Ms: 3, longestPauseMs: 9 }))).toContain('most 3 ms');
});

test('the post-mortem does not call a full disk slow', () => {
  expect(found(seconds(3, { fsyncP50Ms: 900, longestSyncMs: 900, isDiskFull: 1 }))).toEqual([]);
});

test.for([
  [{ deviceFlushMs: 50, deviceBusyRatio: 0.1 }, 'the device was slow'],
  [{ deviceWriteMs: 1, deviceBusyRatio: 0.9 }, 'the device was slow'],
  [{ deviceFlushMs: 49, deviceBusyRatio: 0.89 }, 'only the sync was slow, not the device'],
  [{}, undefined],
] as const)('a post-mortem calls a disk device slow only by its own counters: %j', ([device, remark]) => {
  expect(found(seconds(3, { fsyncP50Ms: 200, ...device }))[0]?.remark).toBe(remark);
});

test('the post-mortem describes a disk that hung as hung, not by the latency of the fsyncs that finished', () => {
  const hang = [1, 2, 3, 4, 5, 6].map((second) => ({ fsyncP50Ms: null, longestSyncMs: second * 1000 }));
  expect(found([...hang, { fsyncP50Ms: 38 }])[0]?.text).toBe("node-1's disk on db1 hung");
});

import { beforeEach, expect, test } from 'vitest';
import { explainIncident } from '../explain.ts';
import { at, calmDown, end, facts, hear, named, node, nothing, present, slots, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

test.for([
  [58_000, 'memoryPressure 2'],
  [50_100, 'paused 2'],
  [0, 'paused 2'],
  [null, 'paused 2'],
] as const)('a post-mortem classes a freeze with memory stalls from 50000 to %s ms as %s', ([afterMs, cause]) => {
  end(2, 'failed', { exitReason: 'watchdog' });
  for (const sample of node(2).samples) sample.memoryWaitTotalMs = sample.atUnixMs > at(30) ? afterMs : 50_000;
  expect(named()).toEqual([cause]);
});

test.for([
  ['memory', 'memoryPressure 2'],
  ['cpu', 'cpuStarved 2'],
  [undefined, 'paused 2'],
] as const)('a post-mortem classes a node still frozen and waiting for %s as %s', ([shortage, cause]) => {
  node(2).samples = node(2).samples.slice(0, 21);
  node(2).readAtUnixMs = at(30);
  node(2).present = { ...present, isSilent: true, shortage };
  hear(2, nothing);
  expect(named()).toEqual([cause]);
});

test.for(['cpu', undefined] as const)('CPU starvation reads "until now" only if a node reports it (%s)', (shortage) => {
  suffer([2], { lateMs: 900, cpuWaitMs: 800, commitP99Ms: 900 });
  node(2).samples = node(2).samples.slice(0, 31);
  node(2).readAtUnixMs = at(45);
  node(2).present = { ...present, shortage };
  expect(named()).toEqual(['cpuStarved 2']);
  expect(explainIncident(facts).causes[0]?.text.includes('until now')).toBe(shortage !== undefined);
});

test('the post-mortem of a full storage quota names another program only if its memory use shrank the quota, and names it only once', () => {
  const neighbour = { resource: 'memory', kind: 'process', name: 'postgres', amount: 2 ** 30 } as const;
  for (const { events, samples } of facts.nodes) {
    events.push({ atUnixMs: at(23), kind: 'busyNeighbour', text: '', neighbour });
    for (const sample of samples) sample.quotaBytes = 2 ** 30;
  }
  const mentions = () => explainIncident(facts).causes[0]?.text.match(/postgres/g);
  suffer(slots, { isMemoryShort: 1, memoryUsedRatio: 0.85 });
  expect(mentions()).toBeNull();
  suffer(slots, { quotaBytes: 2 ** 28 });
  expect(mentions()).toHaveLength(1);
  suffer(slots, { memoryUsedRatio: 0.3 });
  expect(mentions()).toBeNull();
});

import { describe, expect, it } from 'vitest';
import {
  type NodeSample,
  briefNodeSampleSchema,
  type AgentSample,
} from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { observedExample } from '../status/observed-under-test.ts';
import { nodeStrainOf } from '../../../../cluster-node/shared/judgement/evidence.ts';
import { EarlierReleaseDisk } from './earlier-disks.ts';
import { ObservationStore } from './observations.ts';

const [example] = observedExample({ voters: 3 }).observations.values();
if (!example?.sample) throw new Error('the example has a sample');
const { service } = example;
const commitLatency = { p50Ms: 2, p99Ms: 9, count: 40 };
const sample: NodeSample = { ...example.sample, pid: service.pid ?? 0, decidedUpTo: 10, commitLatency };
const glance = briefNodeSampleSchema.parse({ ...sample, decidedUpTo: 20 });

function take(observations: ObservationStore, atUnixMs: number, node: NodeSample): void {
  const whole = {
    host: { pressure: {} },
    capturedAtUnixMs: atUnixMs,
    nodes: [{ service, node, hostFaults: [] }],
  } as unknown as AgentSample;
  observations.take({ hostId: 'h', sample: whole, atUnixMs, clockOffsetMs: 0 });
}

it('ends a wait by a glance, and keeps the percentiles of the last sample', async () => {
  let ended = AbortSignal.abort();
  const observations = new ObservationStore((_, signal) => (ended = signal));
  take(observations, 1000, sample);
  const seen = () => observations.node(sample.nodeId)?.sample;
  const wait = { clusterId: 'c', timeoutMs: 60_000, signal: new AbortController().signal };
  const waiting = observations.waitFor(() => (seen()?.decidedUpTo === 20 ? seen() : null), wait);
  expect(ended.aborted).toBe(false);
  observations.takeGlance(glance, 1100);
  expect(await waiting).toMatchObject({ decidedUpTo: 20, commitLatency });
  expect(ended.aborted).toBe(true);
});

it('never goes back to something older, and takes no glance of another process', () => {
  const observations = new ObservationStore();
  const decided = () => observations.node(sample.nodeId)?.sample?.decidedUpTo;
  take(observations, 1000, sample);
  observations.takeGlance(glance, 900);
  observations.takeGlance({ ...glance, pid: glance.pid + 1 }, 1100);
  expect(decided()).toBe(10);
  observations.takeGlance(glance, 1200);
  take(observations, 1150, sample);
  expect(decided()).toBe(20);
});

describe('the disk of a node of an earlier release', () => {
  const [example] = [...observedExample({ voters: 1 }).observations.values()].map(({ sample }) => sample as NodeSample);

  type Second = Partial<NodeSample> & { readonly waiting: number; readonly syncedInMs?: number };

  /** One character for each second: `#` while the disk counts as hanging. */
  function connectivity(seconds: readonly Second[]): string {
    const disk = new EarlierReleaseDisk();
    const marks = seconds.map(({ waiting, syncedInMs = null, ...rest }, second) => {
      const fsyncLatency = { p50Ms: syncedInMs, p99Ms: syncedInMs, count: syncedInMs === null ? 0 : 1 };
      const queues = { undecidedSlots: 0, pendingRequests: 0, unsyncedRecords: waiting };
      const completed = disk.complete({ ...(example as NodeSample), fsyncLatency, queues, ...rest }, second * 1000);
      return nodeStrainOf(completed, true).isDiskHanging ? '#' : '.';
    });
    return marks.join('');
  }

  const times = (length: number, second: (at: number) => Second) => Array.from({ length }, (_, at) => second(at));
  const stuck = times(7, () => ({ waiting: 2 }));

  it.each<[string, Second[], string]>([
    ['a node that reports a long wait, at once', [{ waiting: 1, writePendingMs: 60_000 }], '#'],
    ['a node that reports short waits', times(7, () => ({ waiting: 1, writePendingMs: 900 })), '.......'],
    ['an earlier release, until its records are synced', [...stuck, { waiting: 0, syncedInMs: 7000 }], '.....##.'],
    ['an earlier release that goes on accepting', times(7, (at) => ({ waiting: 1 + at, acceptedUpTo: at })), '.....##'],
    ['an idle disk', times(7, () => ({ waiting: 0 })), '.......'],
    ['a slow disk', times(9, (at) => ({ waiting: 5, ...(at % 3 === 0 && { syncedInMs: 3000 }) })), '.........'],
    ['a busy disk whose syncs another console counts', times(7, (at) => ({ waiting: 1, acceptedUpTo: at })), '.......'],
    ['a new process', [...stuck, { waiting: 2, startedAtUnixMs: 1 }], '.....##.'],
    [
      'one very long write after another, until a quick one',
      [...stuck, { waiting: 2, syncedInMs: 7000, writePendingMs: 300 }, { waiting: 2 }, { waiting: 2, syncedInMs: 3 }],
      '.....####.',
    ],
  ])('judges %s', (_, seconds, expected) => {
    expect(connectivity(seconds)).toBe(expected);
  });
});

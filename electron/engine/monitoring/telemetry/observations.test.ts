import { expect, it } from 'vitest';
import {
  type NodeSample,
  briefNodeSampleSchema,
  type AgentSample,
} from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { observedExample } from '../status/observed-under-test.ts';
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

it('a short status update from a node wakes a caller that waits for its state, and keeps the latency percentiles of the last full report', async () => {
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

it('monitoring ignores a node report that is older than the one it has, and a short status update from another process ID', () => {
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

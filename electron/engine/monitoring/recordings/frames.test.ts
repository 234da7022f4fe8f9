import { expect, it } from 'vitest';
import { recordedSampleSchema } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { clientServiceMetrics } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { metricRowLayoutOf } from '../telemetry/rings/row-layout.ts';
import { clusterStateMetricsIn, metricFramesOf } from './frames.ts';

/** Each text is a node's believed leader by the second; a dot is a second without a sample. */
function leaders(beliefs: readonly string[], events: NodeRecording['events'] = []): string {
  const nodes = beliefs.map((text, at) => {
    const samples = text.split('').flatMap((one, second) =>
      one === '.'
        ? []
        : recordedSampleSchema.parse({
            atUnixMs: 1e6 + second * 1000 + 500,
            spanMs: 1000,
            believedLeader: Number(one),
            hasQuorum: Number(one),
            peers: [],
          }),
    );
    return {
      nodeId: `n-0000000${at}`,
      hostId: `h-0000000${at}`,
      memberSlot: at + 1,
      samples,
      events,
      problem: null,
    } as NodeRecording;
  });
  const frames = metricFramesOf({ clusterId: 'c-00000001', voters: [1, 2, 3] }, nodes, { stepMs: 1000 });
  const values = Array.from(
    frames,
    ({ rows }) => rows.find(({ kind }) => kind === 'cluster')?.values[metricRowLayoutOf('cluster').indexOf('leader')],
  );
  return values.map((value) => (Number.isInteger(value) ? value : '.')).join('');
}

it('the seconds without a leader while a cluster is created are not charted as an outage', () => {
  const beliefs = ['00110', '00110', '..110'];
  expect(leaders(beliefs, [{ kind: 'runBegan', atUnixMs: 1e6, text: '' }])).toBe('..110');
  expect(leaders(beliefs)).toBe('00110');
});

it("the leader chart ignores a partitioned node's claim of no leader while the other nodes' samples miss a second, but not if they stay missing", () => {
  expect(leaders(['1.1....', '1.1....', '0000000'])).toBe('1.1..00');
});

it.each([
  ['unknown while a node without a record is heard', 20, Number.NaN],
  ['that of the other nodes once that node is silent', 0, 12],
])("the cluster's write rate, rebuilt from the nodes' recorded metrics, is %s", (_, heartbeats, rate) => {
  const figures = { atUnixMs: 1e6, spanMs: 1000, writes: 12, believedLeader: 1, hasQuorum: 1 };
  const samples = [recordedSampleSchema.parse({ ...figures, peers: [{ memberSlot: 2, heartbeats }] })];
  const node = { nodeId: 'n-00000001', hostId: 'h-00000001', memberSlot: 1, samples, events: [], problem: null };
  const nodes = [{ ...node, name: 'node-1', hostName: 'db1', readAtUnixMs: 1e6, lastRun: null }];
  const [frame] = metricFramesOf({ clusterId: 'c-00000001', voters: [1, 2] }, nodes, { stepMs: 1000 });
  const cluster = frame?.rows.find(({ kind }) => kind === 'cluster');
  expect(cluster?.values[metricRowLayoutOf('cluster').indexOf('writesPerSecond')]).toBe(rate);
});

it.each([
  ['a cluster with a leader', undefined, 1, 2],
  ['a cluster without a leader', undefined, 0, 0],
  ['a frozen cluster with a leader', 'replaced', 1, null],
  ['a frozen cluster without a leader', 'replaced', 0, null],
] as const)('the availability of %s is the same replayed as live', (_, freeze, believedLeader, expected) => {
  const report = { probes: [], servedMsAgo: null, refusal: null, refusesPuts: false, stalledMs: 0, freeze };
  const figures = { atUnixMs: 1e6, spanMs: 1000, believedLeader, hasQuorum: believedLeader, peers: [] };
  const samples = [recordedSampleSchema.parse({ ...figures, ...clientServiceMetrics(report, 1) })];
  const node = { nodeId: 'n-00000001', hostId: 'h-00000001', memberSlot: 1, samples, events: [], problem: null };
  const nodes = [{ ...node, name: 'node-1', hostName: 'db1', readAtUnixMs: 1e6, lastRun: null }];
  const [frame] = metricFramesOf({ clusterId: 'c-00000001', voters: [1] }, nodes, { stepMs: 1000 });
  expect(frame && clusterStateMetricsIn(frame).clientService).toBe(expected);
});

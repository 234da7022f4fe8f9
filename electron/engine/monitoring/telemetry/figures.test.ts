import { expect, test } from 'vitest';
import { clientServiceStates } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import { ballotOf } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import { clusterStateMetricsIn } from '../recordings/frames.ts';
import { NOW, observedExample } from '../status/observed-under-test.ts';
import { metricFrameOf } from './figures.ts';

const electing = { sample: { believedLeader: 0 } };
const cutOff = { sample: { believedLeader: 0, quorumConnected: false } };

test('the metrics record no leader if only a minority still follows it', () => {
  const leaderOf = (change: NonNullable<Parameters<typeof observedExample>[0]>['change'] & {}) => {
    const observedClusters = [observedExample({ voters: 3, change })];
    const frame = metricFrameOf(NOW, { observedClusters, hosts: new Map(), besides: () => ({}) }, new Set());
    return clusterStateMetricsIn(frame).leader;
  };
  expect([leaderOf({ 3: cutOff }), leaderOf({ 1: cutOff, 2: cutOff })]).toEqual([1, 0]);
});

test.each([
  ['are sampled on both sides of a new ballot', { 1: { sample: { leaderBallot: ballotOf(8, 1) } } }, 'served'],
  ['are sampled during an election', { 1: electing, 2: electing }, 'served'],
  ['are cut off', { 1: cutOff, 2: cutOff }, 'stopped'],
])(
  'the availability metric shows an outage by the second consecutive sample in which two voters %s',
  (_, changed, first) => {
    const led = new Set<string>();
    const states = [{}, changed, changed].map((change) => {
      const observedClusters = [observedExample({ voters: 2, change })];
      const frame = metricFrameOf(NOW, { observedClusters, hosts: new Map(), besides: () => ({}) }, led);
      return clientServiceStates[clusterStateMetricsIn(frame).clientService ?? -1];
    });
    expect(states).toEqual(['served', first, 'stopped']);
  },
);

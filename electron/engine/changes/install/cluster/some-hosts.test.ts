/** When an apply may go on without a host that does not answer. */
import { expect, it } from 'vitest';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { NodeAccess } from '../../../monitoring/live/node-port.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import type { ReseededCluster } from '../../../state/store/pure/reseed-states.ts';
import { type Change, NOW, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { hasStoppedWriting } from './some-hosts.ts';

const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };

/** No node has reported, so nothing tells that the cluster ever worked, except these. */
function afterBeginnings(beginnings: ReseededCluster['beginnings']): Promise<boolean> {
  const observed = observedExample({ voters: 3, change: { 1: stopped, 2: stopped, 3: stopped } });
  const status = clusterStatusOf({ ...observed, cluster: { ...observed.cluster, beginnings } });
  const port = { observations: { waitFor: async () => null }, status: () => status } as unknown as NodeAccess;
  return hasStoppedWriting(port, observed.cluster.clusterId, new AbortController().signal);
}

it('when hosts are unreachable during a rollout, a cluster with an interrupted restore counts as already down, and a new cluster does not', async () => {
  expect(await afterBeginnings([{ generation: 2, kind: 'restore', beganAtUnixMs: NOW, hasServed: false }])).toBe(true);
  expect(await afterBeginnings([])).toBe(false);
});

it('a majority of hosts is more than half of them', () => {
  expect([isMajority(1, 3), isMajority(2, 3), isMajority(2, 4), isMajority(1, 1)]).toEqual([false, true, false, true]);
});

import { expect, test } from 'vitest';
import type { ClusterSituation } from './condition.ts';
import { heavyResourceUsers } from './client-conditions.ts';

const holding = {
  address: '10.0.0.7',
  certificate: 'api',
  user: null,
  bufferedBytes: 9e7,
  excessive: ['bufferedBytes'],
};

test.each([
  ['nothing waits', {}, [{}, {}], 1],
  ["its node's disk stalls", { syncWaitMs: 1500 }, [{}, {}], 0],
  ['a pause prolongs a sync', { syncWaitMs: 1500, pauseMs: 1400 }, [{}, {}], 1],
  ["another node's disk stalls", {}, [{ syncWaitMs: 1500 }, {}], 1],
  ['most disks are slow', {}, [{ syncWaitMs: 1500 }, { slowSyncMs: 80 }], 0],
  ['the leader cannot commit', {}, [{ report: { serving: { stalledMs: 3000 } } }, {}], 0],
])("a client is blamed for a node's full buffers only if the cluster keeps up: %s", (_, own, others, count) => {
  const nodes = [{ ...own, report: { serving: { largeHolders: [holding] } } }, ...others];
  expect(heavyResourceUsers({ nodes, quorum: { hasQuorum: true } } as unknown as ClusterSituation)).toHaveLength(count);
});

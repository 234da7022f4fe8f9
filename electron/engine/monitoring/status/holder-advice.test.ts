import { expect, it } from 'vitest';
import { earlierReport } from '../../../../cluster-node/shared/judgement/client-service.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { adviceForHolders } from './holder-advice.ts';
import { observedExample } from './observed-example.ts';

const shop = { address: '10.0.0.7', certificate: 'shop', user: null };
const held = { connections: 1, watches: 9e4, leases: 0, bufferedBytes: 9e7 };

it.each([
  ['bufferedBytes', [], 1],
  ['bufferedBytes', [3], 1],
  ['bufferedBytes', [1], 0],
  ['bufferedBytes', [2, 3], 0],
  ['watches', [1], 1],
] as const)('for %s at node 1 while the disks %j are slow, %i clients are blamed', (resource, slow, count) => {
  const serving = { ...earlierReport(false, 1), largeHolders: [{ ...shop, ...held, excessive: [resource] }] };
  const disks = Object.fromEntries(slow.map((slot) => [slot, { slowSyncMs: 900 }]));
  const change = { ...disks, 1: { ...disks[1], sample: { serving } } };
  expect(adviceForHolders(clusterStatusOf(observedExample({ voters: 3, change })), [resource])).toHaveLength(count);
});

import { expect, it } from 'vitest';
import { earlierReport } from '../../../../cluster-node/shared/judgement/client-service.ts';
import { textOf } from '../../state/failures/pure/advice.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { adviceForHolders } from './holder-advice.ts';
import { nextStepsOf } from './next-steps.ts';
import { observedExample } from './observed-example.ts';
import { verdictOf } from './verdict.ts';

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
  const status = clusterStatusOf(observedExample({ voters: 3, change }));
  expect(adviceForHolders(status, verdictOf(status).situation, [resource])).toHaveLength(count);
});

it('advises on a full quota while a learner waits for a quorum', () => {
  const largeHolders = [{ ...shop, ...held, leases: 9e4, excessive: ['leases' as const] }];
  const sample = {
    serving: { ...earlierReport(false, 1), largeHolders },
    activeAlarms: [{ kind: 'memoryShort' as const, text: 'the quota is full' }],
    configuration: { configId: 2, voters: [1, 2], learners: [3] },
    quorumConnected: false,
  };
  const down = { sample: false, service: { state: 'stopped' } } as const;
  const status = clusterStatusOf(observedExample({ voters: 3, change: { 1: { sample }, 2: down, 3: down } }));
  expect(verdictOf(status).situation.quorum.hasQuorum).toBe(false);
  expect(nextStepsOf(status).map(textOf)).toContainEqual(expect.stringMatching(/^Block shop.* revoke its leases/));
});

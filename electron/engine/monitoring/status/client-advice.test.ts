import { expect, it } from 'vitest';
import type { ClientServiceReport } from '../../../../cluster-node/shared/contract/clients/serving.ts';
import { adviceOnClientDemand } from '../../../../cluster-node/shared/judgement/causes/client-advice.ts';
import { adviceText } from '../../state/failures/pure/advice.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { healthOf } from './cluster-health.ts';
import { diagnosesOf } from './diagnoses.ts';
import { nextStepsOf } from './next-steps.ts';
import { observedExample } from './observed-under-test.ts';
import { healthVerdictOf } from './verdict.ts';

const served = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0 };

const shop = { address: '10.0.0.7', certificate: 'shop', user: null };
const held = { connections: 1, watches: 9e4, leases: 0, bufferedBytes: 9e7 };

it.each([
  ['bufferedBytes', [], 1],
  ['bufferedBytes', [3], 1],
  ['bufferedBytes', [1], 0],
  ['bufferedBytes', [2, 3], 0],
  ['watches', [1], 1],
] as const)('for excess %s at node 1 with slow disks on %j, the status blames %i clients', (resource, slow, count) => {
  const serving = {
    ...served,
    largeHolders: [{ ...shop, ...held, excessive: [resource] }],
  };
  const disks = Object.fromEntries(slow.map((slot) => [slot, { slowSyncMs: 900 }]));
  const change = { ...disks, 1: { ...disks[1], sample: { serving } } };
  const status = clusterStatusOf(observedExample({ voters: 3, change }));
  expect((healthOf(status).remedies ?? []).filter(({ kind }) => kind === 'limitClient')).toHaveLength(count);
});

it('the cluster status gives advice on a full storage quota even if the cluster has a learner and no quorum', () => {
  const largeHolders = [{ ...shop, ...held, leases: 9e4, excessive: ['leases' as const] }];
  const sample = {
    serving: { ...served, largeHolders },
    activeAlarms: [{ kind: 'memoryShort' as const, text: 'the quota is full' }],
    configuration: { configId: 2, voters: [1, 2], learners: [3] },
    quorumConnected: false,
  };
  const down = { sample: false, service: { state: 'stopped' } } as const;
  const status = clusterStatusOf(observedExample({ voters: 3, change: { 1: { sample }, 2: down, 3: down } }));
  expect(healthVerdictOf(status).situation.quorum.hasQuorum).toBe(false);
  expect(nextStepsOf(status).map(adviceText)).toContainEqual(
    expect.stringMatching(/add memory.* block shop.* revoke its leases/),
  );
});

const full = { refusal: { reason: 'connectionLimit', forMs: 20_000, wasServed: true } } as const;
const connected = (connectionsInUse?: number) => ({
  ...full,
  largeHolders: [{ ...shop, ...held, connections: 121, connectionsInUse, excessive: ['connections' as const] }],
});
const failing = (rate: number) => ({ limits: [{ client: 'shop', rate, remainingMs: 1000, failed: 3 }] });

it.each<[string, Partial<ClientServiceReport>, number, string]>([
  ['connections in use', connected(121), 128, 'raiseSetting 2048, applyPlan, limitClient'],
  ['connections of unknown use', connected(), 5000, 'raiseSetting 10000, applyPlan, limitClient'],
  ['leaked connections', connected(1), 128, 'raiseSetting 2048, applyPlan, limitClient'],
  ['connections at the highest setting', connected(121), 60_000, 'limitClient'],
  ['connections of many clients', full, 128, 'raiseSetting 2048, applyPlan'],
  ['connections of an API server', { ...connected(1), apiServers: [shop] }, 128, 'raiseSetting 2048, applyPlan'],
  ['large requests', { lockedOut: [{ client: 'shop', failure: 'tooLarge' }] }, 128, 'raiseSetting 10485760, applyPlan'],
  ['a limit that fails requests', failing(5), 128, 'unlimitClient'],
  ['a block', failing(0), 128, ''],
  ['a blocked API server', { ...failing(0), apiServers: [shop] }, 128, 'unlimitClient'],
])('the cluster status offers the expected remedies for %s', (_, report, maxConnections, steps) => {
  const serving = { ...served, ...report };
  const observed = observedExample({ voters: 1, change: { 1: { sample: { serving } } } });
  const status = clusterStatusOf({ ...observed, cluster: { ...observed.cluster, settings: { maxConnections } } });
  const changes = diagnosesOf(status)
    .flatMap(({ remedies = [] }) => remedies)
    .filter(({ kind }) => kind !== 'showClients' && kind !== 'readRunbook');
  expect(changes.map(({ kind, value = '' }) => `${kind} ${value}`.trim()).join(', ')).toBe(steps);
});

it.each(['watches', 'bufferedBytes', 'history', 'requests', 'connections'] as const)(
  "the advice on a client's excessive %s offers blocking the client last",
  (resource) => {
    const [, remedies = []] = adviceOnClientDemand({ resource, client: 'shop', isLeak: resource === 'connections' });
    expect([remedies[0], remedies.at(-1)]).toEqual(['showClients', { kind: 'limitClient', client: 'shop', rate: 0 }]);
  },
);

it('the cluster status does not advise raising a setting again while an earlier raise is still waiting to be applied', () => {
  const serving = { ...served, ...full };
  const observed = observedExample({ voters: 1, change: { 1: { sample: { serving } } } });
  const lastApplied = { heartbeatMs: 50, electionTimeoutMs: 300, settings: { maxConnections: 3000 } };
  const cluster = { ...observed.cluster, settings: { maxConnections: 6000 }, lastApplied };
  const offered = diagnosesOf(clusterStatusOf({ ...observed, cluster })).flatMap(({ remedies = [] }) => remedies);
  expect(offered.find(({ kind }) => kind === 'raiseSetting')?.value).toBe(6000);
});

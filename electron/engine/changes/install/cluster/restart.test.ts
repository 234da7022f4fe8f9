import { expect, it } from 'vitest';
import { type ClusterStatus, clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { nodeIdOf, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { previewStepsOf } from '../../runner/admission.ts';
import { refusePendingChanges, rollingRestartChange } from './restart.ts';
import type { ProvisioningDeps, Rollout } from './rollout.ts';

async function continuedWith(working: ClusterStatus['working']) {
  const storedChanges = [{ kind: 'clusterRestart', done: [nodeIdOf(2), nodeIdOf(3)] }];
  const status = { ...clusterStatusOf(observedExample({ voters: 3 })), working, storedChanges };
  const deps = {
    store: { cluster: () => status.cluster, listMembers: () => status.members },
    hosts: { get: (hostId: string) => ({ hostId, name: hostId }) },
    nodes: { status: () => status },
  } as unknown as ProvisioningDeps;
  const order = { clusterId: status.cluster.clusterId };
  return previewStepsOf(rollingRestartChange.plan(order, await rollingRestartChange.observe(deps, order))).at(-1);
}

it('a continued restart skips only the restarted nodes that work', async () => {
  expect(await continuedWith([1, 2, 3])).toMatch(/^restart node-1 one after/);
  expect(await continuedWith([1, 2])).toMatch(/^restart node-1 and node-3 one after/);
});

it('is not refused for a missing supervisor, and calls only a stopped node not running', () => {
  const check = (step: object, mustStart = false) => {
    const desired = { member: { name: 'node-2' }, host: { name: 'db2' } };
    const hosts = [{ desired, mustStart, inspected: { steps: [{ change: 'start', ...step }] } }];
    return () => refusePendingChanges.run({ cluster: { name: 'orders' }, hosts } as unknown as Rollout);
  };
  expect(check({ resource: { kind: 'service' }, onlySupervises: true })).not.toThrow();
  expect(check({ resource: { kind: 'service' } }, true)).toThrow('node-2 is not running');
  expect(check({ resource: { kind: 'timer' } })).toThrow('Changes are pending on db2');
});

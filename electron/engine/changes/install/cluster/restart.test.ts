import { expect, it } from 'vitest';
import { type ClusterStatus, clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { NOW, nodeIdOf, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { unfinishedChangesOf } from '../../../state/store/unfinished-change.ts';
import { planChange, previewOfPlan } from '../../runner/admission.ts';
import { fleetContext } from '../../runner/fleet-under-test.ts';
import { refusePendingChanges, rollingRestartChange } from './restart.ts';
import type { ProvisioningDeps, Rollout } from './rollout.ts';

const clusterId = 'c-00000001';

/** `stored`: the document with the progress of an interrupted restart. */
async function previewOf({ voters = 3, stored = [] as object[] }, more: Partial<ClusterStatus> = {}) {
  const context = fleetContext(() => NOW);
  context.store.putDocument('unfinishedChange', clusterId, stored);
  const storedChanges = unfinishedChangesOf(context.store, clusterId, NOW);
  const status = { ...clusterStatusOf(observedExample({ voters })), storedChanges, ...more };
  const deps = {
    ...context,
    store: Object.assign(context.store, { cluster: () => status.cluster, listMembers: () => status.members }),
    hosts: { get: (hostId: string) => ({ hostId, name: hostId }) },
    nodes: { status: () => status, clock: () => NOW },
  } as unknown as ProvisioningDeps;
  return previewOfPlan((await planChange(deps, rollingRestartChange, { order: { clusterId } })).plan);
}

it('a rolling restart interrupted under release 0.7.0 resumes, and skips only the already restarted nodes that are healthy', async () => {
  const members = [1, 2, 3].map(nodeIdOf);
  const stored = [
    {
      kind: 'clusterRestart',
      title: 'Restart orders',
      order: { kind: 'restartCluster', cluster: 'orders' },
      consent: { clusterId, generation: 1, members, serving: [], outage: false },
      skipsDone: true,
      done: members.slice(1),
      atUnixMs: NOW,
    },
  ];
  expect(await previewOf({ stored })).toMatchObject({
    runs: [expect.stringMatching(/^check that the nodes run/), expect.stringMatching(/^restart node-1 one after/)],
    warnings: ['This continues an interrupted run and skips the completed steps.'],
  });
  expect((await previewOf({ stored }, { working: [1, 2] })).runs.at(-1)).toMatch(
    /^restart node-1 and node-3 one after/,
  );
});

it.for([
  [3, undefined],
  [2, ['outage']],
  [1, ['interruption']],
] as const)('a rolling restart of %i voters is flagged with the risks %j', async ([voters, kinds]) => {
  expect((await previewOf({ voters })).risks?.map(({ kind }) => kind)).toEqual(kinds);
});

it('a rolling restart is not refused because a node lacks its supervisor process, and reports only a stopped node as not running', () => {
  const check = (step: object, mustStart = false) => {
    const desired = { member: { name: 'node-2' }, host: { name: 'db2' } };
    const hosts = [{ desired, mustStart, inspected: { steps: [{ change: 'start', ...step }] } }];
    return () => refusePendingChanges.run({ cluster: { name: 'orders' }, hosts } as unknown as Rollout);
  };
  expect(check({ resource: { kind: 'service' }, onlySupervises: true })).not.toThrow();
  expect(check({ resource: { kind: 'service' } }, true)).toThrow('node-2 is not running');
  expect(check({ resource: { kind: 'timer' } })).toThrow('Changes are pending on db2');
});

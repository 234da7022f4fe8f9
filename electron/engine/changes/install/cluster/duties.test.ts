/** Also tests the step of `node-files.ts`, which certificates share. */
import { expect, it } from 'vitest';
import type { HostCallOptions } from '../../../hosts/port/host-port.ts';
import type { Change } from '../../../monitoring/status/observed-under-test.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import { down, ScriptedCluster } from '../../actions/cluster-under-test.ts';
import { NO_DUTIES, planDuties } from './duties.ts';
import { cluster, nodes } from './nodes-under-test.ts';
import type { ClusterStepContext } from './rollout.ts';

const loaded: Change = { sample: { dutiesRevision: 0 } };
const failing = (kind: 'unreachable' | 'lockLost') => new FailureError({ kind, message: `${kind}.`, nextStep: '' });

/** Runs the last step on nodes that report `change`, and on hosts whose scripts end with `errors`, by member slot. */
async function deliver(change: Record<number, Change>, errors: Record<number, FailureError> = {}, isLocked = true) {
  const details: (string | null)[] = [];
  const step: OperationRun['step'] = async ({ hostId }, action) => {
    const result = await action({ progress() {} });
    details[nodes.findIndex(({ host }) => host.hostId === hostId)] = result.detail;
    return result;
  };
  const run = async (_script: unknown, _input: unknown, { login }: HostCallOptions) => {
    const error = errors[nodes.findIndex(({ host }) => host.hostId === login.hostId) + 1];
    if (error) throw error;
  };
  const deps = {
    nodes: new ScriptedCluster({ voters: 3, change }),
    port: { run },
    store: { listMembersOnHost: () => [], getHost: () => null },
    hosts: { get: () => ({ facts: { home: '/home/synod' } }) },
    agents: { attach() {}, listen: () => () => {}, stateOf: () => ({ kind: 'ready' }) },
  };
  const { signal } = new AbortController();
  const claim = { fence: () => null, guardOn: () => (isLocked ? {} : null) };
  const work = { deps, cluster, claim, run: { signal, step } } as unknown as ClusterStepContext;
  const edit = { title: 'Change', edit: () => NO_DUTIES, outcome: () => 'Done.' };
  const plan = planDuties({ cluster, nodes, present: NO_DUTIES }, edit);
  await plan.steps.at(-1)!.run(work);
  return { outcome: await plan.outcome(work), details };
}

it('delivering alert and backup settings succeeds for a stopped node, which loads them when it starts', async () => {
  expect(await deliver({ 1: loaded, 2: loaded, 3: down('stopped') })).toEqual({
    outcome: 'Done.',
    details: [
      'node-1 has loaded the settings',
      'node-2 has loaded the settings',
      'node-3 will load the settings when it starts',
    ],
  });
});

it.for<Change>([{ sample: { dutiesRevision: 7 } }, { sample: false }])(
  'delivering alert and backup settings names a node that does not confirm loading them (%#)',
  async (third) => {
    const { outcome, details } = await deliver({ 1: loaded, 2: loaded, 3: third });
    expect(outcome).toBe("Done. The change is not in effect on node-3 until the cluster's plan is applied.");
    expect(details[2]).toBe('node-3 received the settings, but did not confirm loading them.');
  },
);

it('delivering alert and backup settings succeeds with one reachable host, and fails with none or after losing the lock on the hosts', async () => {
  const [all, away] = [{ 1: loaded, 2: loaded, 3: loaded }, failing('unreachable')];
  expect((await deliver(all, { 1: away, 2: away })).outcome).toContain('not in effect on node-1 and node-2');
  await expect(deliver(all, { 1: away, 2: away, 3: away })).rejects.toMatchObject({ failure: { kind: 'hostsLeft' } });
  await expect(deliver(all, { 2: failing('lockLost') })).rejects.toMatchObject({ failure: { kind: 'lockLost' } });
});

it('delivering alert and backup settings skips a host that was unreachable when the hosts were locked for the operation', async () => {
  const { outcome, details } = await deliver({ 1: loaded, 2: loaded, 3: loaded }, { 2: failing('lockLost') }, false);
  expect(outcome).toContain('not in effect on node-2');
  expect(details[1]).toBe('host-2 did not respond when the cluster was locked.');
});

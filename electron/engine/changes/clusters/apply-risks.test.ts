/** The risks of an apply that only the examination of its hosts reveals. */
import { expect, it, vi } from 'vitest';
import { NOW } from '../../monitoring/status/observed-under-test.ts';
import { ScriptedCluster } from '../actions/cluster-under-test.ts';
import type { ProvisioningDeps, Rollout } from '../install/cluster/rollout.ts';
import { fleetContext, storedExample } from '../runner/fleet-under-test.ts';
import type { AcceptedRisks } from '../runner/risks.ts';
import { beginChange } from '../runner/runner.ts';
import { clusterApplyChange } from './provisioning.ts';

const cluster = { ...storedExample, releaseVersion: '0.8.0-abc' };
let inspected: object;

// All hosts have the findings in `inspected`.
vi.mock('../install/cluster/hosts-away.ts', async (original) => ({
  ...(await original<object>()),
  checkHostsStep: () => ({
    id: 'checkHosts',
    title: 'Check the hosts',
    effect: 'none',
    run: (rollout: Rollout) => Object.assign(rollout, { hosts: [{ inspected }] }),
  }),
}));

/** Runs the steps up to the check of the risks, and the first step that changes a host. */
async function apply(voters: number, found: { change: string; release?: string }, risks: AcceptedRisks) {
  inspected = { release: found.release ?? cluster.releaseVersion, steps: [{ change: found.change }] };
  const done = async () => {};
  const take = vi.fn(done);
  const deps = {
    ...fleetContext(),
    nodes: new ScriptedCluster({ voters }),
    keysOf: () => ({ dir: '/nonexistent', known: () => null }),
    seeds: { of: () => null },
    newClaim: (_: unknown, { run }: Rollout) => ({ run, take, succeed: done, fail: done }),
  } as unknown as ProvisioningDeps;
  deps.store.putCluster(cluster);
  const order = { clusterId: cluster.clusterId };
  const facts = { before: cluster, wanted: cluster, hosts: [], nowUnixMs: NOW };
  const plan = clusterApplyChange.plan(order, facts);
  const first = plan.steps.findIndex(({ effect }) => effect !== 'none');
  const steps = plan.steps.filter(
    ({ id }, at) => at === first || ['planHosts', 'checkHosts', 'checkRisks'].includes(id),
  );
  const change = { name: 'apply', observe: () => facts, plan: () => ({ ...plan, steps, outcome: () => 'Done.' }) };
  const { failure } = await deps.operations.settled((await beginChange(deps, change, { order, risks })).operationId);
  return { failure: failure?.kind, isLocked: take.mock.calls.length > 0 };
}

it.for<[number, string, AcceptedRisks]>([
  [2, 'restart', []],
  [2, 'restart', [{ kind: 'interruption' }]],
  [1, 'restart', []],
])(
  '`cluster apply` on %i voters that need a %s is refused before it locks the hosts, if the accepted risks are only %j',
  async ([voters, change, risks]) => {
    expect(await apply(voters, { change }, risks)).toEqual({ failure: 'notAgreed', isLocked: false });
  },
);

it.for<[number, string, AcceptedRisks]>([
  [2, 'restart', [{ kind: 'outage' }]],
  [1, 'restart', [{ kind: 'interruption' }]],
  [2, 'update', []],
  [3, 'restart', []],
])(
  '`cluster apply` on %i voters that need a %s goes on to lock the hosts, if the accepted risks are %j',
  async ([voters, change, risks]) => {
    expect(await apply(voters, { change }, risks)).toEqual({ failure: undefined, isLocked: true });
  },
);

it('`cluster apply` on a host that runs a later release than the console has stored is refused until the operator accepts the downgrade', async () => {
  const found = { change: 'update', release: '0.9.0-abc' };
  expect(await apply(3, found, [])).toEqual({ failure: 'downgradeNotAccepted', isLocked: false });
  expect(await apply(3, found, [{ kind: 'downgrade', subject: '0.9.0' }])).toMatchObject({ isLocked: true });
});

/** Sequences of changes, and changes that are planned later. `happened` lists locks and steps in their order. */
import { expect, it } from 'vitest';
import type { HostReader } from '../../hosts/port/host-port.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { storedClusterSchema } from '../../state/store/records.ts';
import { ScriptedCluster } from '../actions/cluster-under-test.ts';
import { awaitSubOperation } from './await-part.ts';
import {
  type Change,
  type ClusterLock,
  type ChangePlan,
  type ChangeRunnerContext,
  type ChangeStep,
  type ChangeStepContext,
} from './change.ts';
import { outdatedPreviewError } from './data-consent.ts';
import { fleetContext } from './fleet-under-test.ts';
import type { AcceptedRisks } from './risks.ts';
import { beginChange, runNestedChange } from './runner.ts';

const cluster = storedClusterSchema.parse({
  ...observedExample({ voters: 3 }).cluster,
  runtimeVersion: 'r',
  releaseVersion: 'v',
});

type Deps = ChangeRunnerContext;
type Actions = readonly ChangeStep<ChangeStepContext<Deps>>['run'][];

const change: Change<Actions, null, ChangeRunnerContext> = {
  name: 'example',
  observe: () => null,
  plan: (actions) => ({
    kind: 'clusterRestart',
    title: 'Change orders',
    cluster,
    lock: 'majority',
    steps: actions.map((run) => ({ id: 'act', title: 'Act', run })),
    outcome: () => 'Done.',
  }),
};

const part = (...order: Actions): ChangeStep<ChangeStepContext<Deps, null>> => ({
  id: 'part',
  title: 'Part',
  effect: 'none',
  run: async (work) =>
    awaitSubOperation(work, await beginChange(work.deps, change, { order, ...work.asPart }), { progress() {} }),
});

const intruder: ChangeStep<ChangeStepContext<Deps, null>> = {
  id: 'intrude',
  title: 'Intrude',
  effect: 'none',
  run: ({ deps }) => beginChange(deps, change, { order: [] }),
};

function setUp() {
  const happened: string[] = [];
  const note = async (what: string) => void happened.push(what);
  const lock = { release: () => note('releases') };
  const deps: Deps = {
    ...fleetContext(),
    port: {} as HostReader,
    nodes: new ScriptedCluster({ voters: 3 }),
    refuseWhileHeld: async () => {},
    newLock: () => lock,
    newClaim: (_, { run, outer }): ClusterLock => ({
      run,
      isTaken: false,
      loss: null,
      take: () => note(outer === lock ? 'shares the lock' : 'locks'),
      succeed: async () => {},
      fail: async () => {},
    }),
  };
  const sequence = async (
    plan: Pick<ChangePlan<Deps, null>, 'steps' | 'refusals'> & { cluster?: typeof cluster },
    risks?: AcceptedRisks,
  ) => {
    const touches = { reserves: plan.cluster ? [cluster.clusterId] : [] };
    const whole = {
      kind: 'clusterCreate',
      title: 'All',
      outcome: () => 'All done.',
      ...plan,
      touches,
      cluster: null,
      lock: 'ignore',
    } as const;
    const all = { name: 'sequence', observe: () => null, plan: () => whole };
    return deps.operations.settled((await beginChange(deps, all, { order: null, why: 'a file', risks })).operationId);
  };
  return { deps, happened, sequence, writes: () => note('writes') };
}

it('a sequence of admin operations shares its lock on the hosts and its stated reason with each of them, and releases the lock at the end', async () => {
  const { deps, happened, sequence, writes } = setUp();
  expect(await sequence({ cluster, steps: [part(writes), part(writes)] })).toMatchObject({ state: 'succeeded' });
  expect(happened.join()).toBe('shares the lock,writes,shares the lock,writes,releases');
  expect(deps.audit.list({ limit: 5 }).map(({ why }) => why)).toEqual(['a file', 'a file', 'a file']);
});

it.for([
  ['node-1', undefined],
  ['node-2', 'notConfirmed'],
])(
  'an operation that deletes node-1, in a sequence confirmed to delete %s, ends with the error %s',
  async ([subject, kind]) => {
    const { happened, sequence, writes } = setUp();
    const risks = [{ kind: 'deletion', subject: 'node-1', text: 'This deletes node-1.' }] as const;
    const deletion: typeof change = { ...change, plan: (order) => ({ ...change.plan(order, null), risks }) };
    const run: ReturnType<typeof part>['run'] = async (work) =>
      awaitSubOperation(work, await beginChange(work.deps, deletion, { order: [writes], ...work.asPart }), {
        progress() {},
      });
    const { failure } = await sequence({ cluster, steps: [{ ...part(), run }] }, [{ kind: 'deletion', subject }]);
    expect([failure?.kind, happened.includes('writes')]).toEqual([kind, kind === undefined]);
  },
);

it('a sequence of admin operations blocks other operations until it ends, also on a cluster that it has just created', async () => {
  const { happened, sequence } = setUp();
  const busy = { failure: { kind: 'busy', message: 'orders is busy with another operation: All.' } };
  expect(await sequence({ cluster, steps: [intruder] })).toMatchObject(busy);
  expect(happened).toEqual(['releases']);
  expect(await sequence({ steps: [part(), intruder] })).toMatchObject(busy);
  expect(await sequence({ steps: [intruder] })).toMatchObject({ state: 'succeeded' });
});

it('a sequence of admin operations does not block an operation that is nested in one of its own', async () => {
  const { happened, sequence, writes } = setUp();
  await sequence({ cluster, steps: [part((work) => runNestedChange(work, change, { order: [writes] }))] });
  expect(happened).toContain('writes');
});

it('a sequence of admin operations is refused during another operation on its cluster', async () => {
  const { deps, sequence } = setUp();
  const { promise, resolve } = Promise.withResolvers<string>();
  deps.operations.begin({ kind: 'clusterBackup', title: 'Back up', clusterId: cluster.clusterId }, () => promise);
  await expect(sequence({ cluster, steps: [] }).finally(() => resolve(''))).rejects.toMatchObject({
    failure: { kind: 'busy' },
  });
});

it('stopping a sequence of admin operations stops the one that is running', async () => {
  const { deps, happened, sequence, writes } = setUp();
  const stopsWhole: Actions[0] = ({ run }) =>
    new Promise((resolve) => {
      run.signal.addEventListener('abort', resolve);
      void deps.operations.stop(deps.operations.running()[0]?.operationId ?? '');
    });
  await sequence({ steps: [part(stopsWhole, writes)] });
  expect(happened.join()).toBe('shares the lock,releases');
});

it('a sequence of admin operations does not begin if its plan has reasons to refuse', async () => {
  const { happened, sequence, writes } = setUp();
  const plan = { cluster, steps: [part(writes)] };
  const obstacle = new FailureError({ kind: 'notConfirmed', message: 'No.', nextStep: 'Type it.' });
  await expect(sequence({ ...plan, refusals: [obstacle] })).rejects.toBe(obstacle);
  await expect(sequence({ ...plan, refusals: ['No.'] })).rejects.toMatchObject({ failure: { kind: 'refused' } });
  expect(happened).toEqual([]);
});

it('an admin operation that begins after the sequence it belongs to was stopped is stopped too', async () => {
  const { deps, sequence } = setUp();
  const stops: ChangeStep<ChangeStepContext<Deps, null>> = {
    id: 'stop',
    title: 'Stop',
    effect: 'none',
    run: ({ run }) => void deps.operations.stop(run.operationId),
  };
  let wasStopped = true;
  const inspects: Actions[0] = async ({ run }) => {
    await new Promise((resolve) => setImmediate(resolve));
    wasStopped = run.signal.aborted;
  };
  await sequence({ steps: [stops, part(inspects)] });
  expect(wasStopped).toBe(true);
});

it.each([
  [[], { state: 'succeeded', steps: [{ step: 'Read', detail: 'all disks' }] }, 'checks,reads,locks,writes'],
  [['No.'], { failure: { kind: 'refused' } }, 'checks,reads'],
  [[outdatedPreviewError('restore', 'orders', 'other data')], { failure: { kind: 'consentOutdated' } }, 'checks,reads'],
])(
  "an admin operation that is planned only after it has started reads the cluster's state before it locks the hosts (%#)",
  async (refusals, end, order) => {
    const { deps, happened, writes } = setUp();
    const checks = { id: 'check', title: 'Check', effect: 'none', run: () => happened.push('checks') } as const;
    const later: typeof change = {
      ...change,
      planLater: {
        outline: () => ({ ...change.plan([], null), steps: [checks] }),
        row: { step: 'Read', detail: () => 'all disks' },
      },
      observe: () => (happened.push('reads'), null),
      plan: () => ({ ...change.plan([writes], null), refusals }),
    };
    const { operationId } = await beginChange(deps, later, { order: [] });
    expect(await deps.operations.settled(operationId)).toMatchObject(end);
    expect(happened.join()).toBe(order);
  },
);

/** How a change with `skipsDone` resumes after an interruption. */
import { expect, it } from 'vitest';
import { unfinishedWorkOf } from '../../monitoring/status/unfinished.ts';
import { unfinishedChangesOf } from '../../state/store/unfinished-change.ts';
import { ScriptedCluster } from '../actions/cluster-under-test.ts';
import { planChange, previewStepsOf } from './admission.ts';
import { type Change, type ChangeRunnerContext, UNKNOWN_OUTCOME } from './change.ts';
import { fleetContext, storedExample as cluster } from './fleet-under-test.ts';
import { markChangesAbandoned } from './progress.ts';
import { beginChange } from './runner.ts';

const { clusterId } = cluster;

interface Order {
  readonly title?: string;
  readonly node?: string;
  readonly ids?: readonly string[];
  /** Begins the title and the line of each step. */
  readonly verb?: string;
  /** The number of the step whose outcome is unknown. */
  readonly endsAt?: number;
}

const change: Change<Order, null, ChangeRunnerContext> = {
  name: 'example',
  observe: () => null,
  plan({ title = 'Restart orders', node, ids = ['first', 'second', 'third'], verb = 'Act', endsAt }) {
    const ran: number[] = [];
    return {
      kind: 'clusterRestart',
      title,
      cluster,
      lock: 'majority',
      resume: { order: { kind: 'restartCluster', cluster: 'orders', node }, skipsDone: true },
      steps: ids.map((id, at) => ({
        id,
        title: verb,
        says: `${verb} ${at + 1}`,
        run: () => (ran.push(at + 1) && endsAt === at + 1 ? UNKNOWN_OUTCOME : undefined),
      })),
      outcome: () => (endsAt === undefined ? ran.join() : { state: 'unknown', outcome: ran.join() }),
    };
  },
};

function setUp() {
  const nodes = new ScriptedCluster({ voters: 3 });
  const done = async () => {};
  const deps: ChangeRunnerContext = {
    ...fleetContext(nodes.clock),
    nodes,
    newClaim: (_, { run }) => ({ run, isTaken: false, loss: null, take: done, succeed: done, fail: done }),
  };
  deps.store.putCluster(cluster);
  /** Returns the numbers of the steps that ran. */
  const run = async (order: Order = {}) =>
    (await deps.operations.settled((await beginChange(deps, change, { order })).operationId)).outcome;
  const preview = async (order: Order = {}) => previewStepsOf((await planChange(deps, change, { order })).plan);
  return { deps, nodes, run, preview };
}

it('an admin operation runs no further step after a step whose outcome is unknown', async () => {
  expect(await setUp().run({ endsAt: 2 })).toBe('1,2');
});

it('repeating an interrupted admin operation previews and runs only the remaining steps, and all steps the time after that', async () => {
  const { run, preview } = setUp();
  await run({ endsAt: 2 });
  expect(await preview()).toEqual(['Act 2', 'Act 3']);
  expect(await preview({ node: 'node-2' })).toHaveLength(3);
  expect([await run(), await run()]).toEqual(['2,3', '1,2,3']);
});

it('a resumed admin operation still skips a completed step after the titles of the step and the operation were reworded', async () => {
  const { run } = setUp();
  await run({ endsAt: 2 });
  expect(await run({ title: 'Reworded', verb: 'Work' })).toBe('2,3');
});

it('a resumed admin operation runs a step that has the title of a completed step but a new id', async () => {
  const { run } = setUp();
  await run({ endsAt: 2 });
  expect(await run({ ids: ['other', 'second', 'third'] })).toBe('1,2,3');
});

it('of several steps with one id, a resumed admin operation skips only as many as were completed', async () => {
  const { run } = setUp();
  const ids = ['act', 'act', 'act'];
  await run({ ids, endsAt: 2 });
  expect(await run({ ids })).toBe('2,3');
});

it('the cluster status offers to continue or abandon an interrupted operation, and once abandoned it runs all its steps again', async () => {
  const { deps, nodes, run } = setUp();
  await run({ endsAt: 2 });
  const unfinished = unfinishedWorkOf({
    ...nodes.status(),
    storedChanges: deps.store.listUnfinishedChanges(clusterId),
  });
  expect(unfinished).toMatchObject([{ advice: { remedies: [{ kind: 'restartCluster' }, { kind: 'abandonChange' }] } }]);
  markChangesAbandoned(deps, cluster, unfinished);
  expect(await run()).toBe('1,2,3');
});

it('an interrupted admin operation starts over from its first step if another operation has run on the cluster since', async () => {
  const { deps, run } = setUp();
  await run({ endsAt: 2 });
  const other = deps.operations.begin({ kind: 'nodeStart', title: 'Start node-2', clusterId }, async () => 'Done.');
  await deps.operations.settled(other.operationId);
  expect(await run()).toBe('1,2,3');
});

it('the progress of an interrupted admin operation is forgotten after an hour, so that it starts over from its first step', async () => {
  const { deps, nodes, run } = setUp();
  nodes.nowUnixMs -= 3_600_000;
  await run({ endsAt: 2 });
  nodes.nowUnixMs += 3_600_000;
  expect(unfinishedChangesOf(deps.store, clusterId, nodes.nowUnixMs - 1)).toHaveLength(1);
  expect(unfinishedChangesOf(deps.store, clusterId, nodes.nowUnixMs)).toEqual([]);
  expect(await run()).toBe('1,2,3');
});

it('the progress of an interrupted operation as release 0.3.0 stored it still loads, with ids for its steps', () => {
  const { deps, nodes } = setUp();
  const done = ['["Delete the old node","host-2: delete it"]'];
  deps.store.putDocument('actionProgress', clusterId, { title: 'Restart orders', done, atUnixMs: nodes.nowUnixMs });
  expect(unfinishedChangesOf(deps.store, clusterId, nodes.nowUnixMs)).toMatchObject([{ done: ['deleteOldNode'] }]);
});

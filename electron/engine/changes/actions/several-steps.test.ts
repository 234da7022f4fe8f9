/** How the runner carries out the steps of an action. No action has several yet, so a restart gets those of the test. */

import { expect, it, onTestFinished } from 'vitest';
import type { Action } from '../../../contract/changes/actions.ts';
import { nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { unfinishedWorkOf } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { unfinishedChangesOf } from '../../state/store/unfinished-change.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { ChangeOutcome, ChangeRunnerContext } from '../runner/change.ts';
import { currentConsent } from '../runner/consent.ts';
import { fleetContext } from '../runner/fleet-under-test.ts';
import { markChangesAbandoned } from '../runner/progress.ts';
import type { ActionStep } from './action-kind.ts';
import { type ActionContext, beginAction, previewAction } from './actions.ts';
import { ScriptedCluster } from './cluster-under-test.ts';
import { actionKindOf } from './registry.ts';

const clusterId = 'c-00000001';
const restart: Action = { kind: 'nodeRestart', clusterId, nodeId: nodeIdOf(2) };

/** Each step returns or throws its entry of `ends`. */
function setUp(ends: readonly (ChangeOutcome | FailureError)[], lifecycle: StoredCluster['lifecycle'] = 'provisioned') {
  const nodes = new ScriptedCluster({ voters: 3 });
  const note = async (what: string) => void nodes.happened.push(what);
  const steps = ends.map(
    (_, at): ActionStep => ({
      title: 'Act',
      says: [{ host: 'host-2', what: 'act' }],
      run: () =>
        note(`step ${at + 1}`).then(() => (ends[at] instanceof FailureError ? Promise.reject(ends[at]) : ends[at]!)),
    }),
  );
  const original = { ...actionKindOf(restart) };
  Object.assign(actionKindOf(restart), { steps: () => steps });
  onTestFinished(() => void Object.assign(actionKindOf(restart), original));

  const example = observedExample(nodes.example);
  const cluster = { ...example.cluster, lifecycle };
  const newClaim: ChangeRunnerContext['newClaim'] = ({ needs }, { run }) => ({
    run,
    isTaken: false,
    loss: null,
    take: () => note(needs === 'majority' ? 'locks' : 'locks too few'),
    succeed: async () => {},
    fail: async () => {},
  });
  const context = fleetContext(nodes.clock);
  const deps = {
    ...context,
    store: Object.assign(context.store, { cluster: () => cluster }),
    previewDestruction: () => [{ host: 'host-1', what: 'delete' }],
    faults: { observed: () => ({ ...example, cluster }) },
    nodes,
    newClaim,
    refuseWhileHeld: () => note('looks for a lock'),
  } as unknown as ActionContext;
  const act = async (order: Action) => deps.operations.settled((await beginAction(deps, { order })).operationId);
  return { deps, act, nodes, happened: nodes.happened };
}

it("one step only respects the hosts' lock", async () => {
  const { act, happened } = setUp(['One.']);
  expect(await act(restart)).toMatchObject({ state: 'succeeded', outcome: 'One.' });
  expect(happened.join()).toBe('looks for a lock,step 1');
});

it("several steps take the hosts' lock, and report all outcomes", async () => {
  const { act, happened } = setUp(['One.', 'Two.']);
  expect(await act(restart)).toMatchObject({ state: 'succeeded', outcome: 'One. Two.' });
  expect(happened.join()).toBe('locks,step 1,locks,step 2');
});

it('a later step that fails ends the action, which says what was done', async () => {
  const failure = new FailureError({ kind: 'noQuorum', message: 'No quorum.', nextStep: 'Start a node.' });
  const { act, happened } = setUp(['One.', 'Two.', failure, 'Four.']);
  expect((await act(restart)).failure).toMatchObject({
    kind: 'noQuorum',
    message: 'No quorum. One. Two.',
    nextStep: 'Start a node. To continue, run it again.',
  });
  expect(happened).not.toContain('step 4');
});

it('no step follows one whose outcome is unknown', async () => {
  const { act } = setUp(['One.', { state: 'unknown', outcome: 'Perhaps.' }, 'Three.']);
  expect(await act(restart)).toMatchObject({ state: 'unknown', outcome: 'One. Perhaps.' });
});

/** The second of three equal steps is interrupted once. */
async function interrupted(agoMs = 0) {
  const ends: ChangeOutcome[] = ['One.', { state: 'unknown', outcome: 'Perhaps.' }, 'Three.'];
  const under = setUp(ends);
  under.nodes.nowUnixMs -= agoMs;
  await under.act(restart);
  under.nodes.nowUnixMs += agoMs;
  ends[1] = 'Two.';
  return under;
}

it('the same action shows and does only what an interrupted one has left, and all the next time', async () => {
  const { deps, act } = await interrupted();
  expect((await previewAction(deps, restart)).runs).toHaveLength(2);
  expect((await previewAction(deps, { ...restart, nodeId: nodeIdOf(3) })).runs).toHaveLength(3);
  expect((await act(restart)).outcome).toBe('Two. Three.');
  expect((await act(restart)).outcome).toBe('One. Two. Three.');
});

it('the status offers to continue or abandon an interrupted action', async () => {
  const { deps, nodes, act } = await interrupted();
  const storedChanges = deps.store.listUnfinishedChanges(clusterId);
  expect(unfinishedWorkOf({ ...nodes.status(), storedChanges })).toMatchObject([
    { advice: { remedies: [{ kind: 'continueChange', action: restart }, { kind: 'abandonChange' }] } },
  ]);
  markChangesAbandoned(deps, deps.store.cluster(clusterId), unfinishedWorkOf({ ...nodes.status(), storedChanges }));
  expect((await act(restart)).outcome).toBe('One. Two. Three.');
});

it('an action continues after the progress that 0.3.0 stores', async () => {
  const { deps, act, nodes } = setUp(['One.', 'Two.', 'Three.']);
  const done = ['["Act",[{"host":"host-2","what":"act"}]]'];
  deps.store.putDocument('actionProgress', clusterId, { title: 'Restart node-2', done, atUnixMs: nodes.nowUnixMs });
  expect((await act(restart)).outcome).toBe('Two. Three.');
});

it('an interrupted action begins anew after another operation', async () => {
  const { act } = await interrupted();
  await act({ kind: 'nodeStart', clusterId, nodeId: nodeIdOf(2) });
  expect((await act(restart)).outcome).toBe('One. Two. Three.');
});

it('an interrupted action is forgotten and begins anew after an hour', async () => {
  const { act, deps, nodes } = await interrupted(3_600_000);
  expect(unfinishedChangesOf(deps.store, clusterId, nodes.nowUnixMs - 1)).toHaveLength(1);
  expect(unfinishedChangesOf(deps.store, clusterId, nodes.nowUnixMs)).toEqual([]);
  expect((await act(restart)).outcome).toBe('One. Two. Three.');
});

it('no step runs if there is nothing to do', async () => {
  const { act, happened } = setUp([]);
  const { outcome } = await act({ kind: 'nodeStart', clusterId, nodeId: nodeIdOf(2) });
  expect([outcome, happened]).toEqual(['node-2 is already running; nothing to do.', []]);
});

it('no step runs beside an unfinished destruction, except to heal', async () => {
  const { deps, act } = setUp(['One.'], 'destroying');
  await expect(act(restart)).rejects.toMatchObject({ failure: { kind: 'refused' } });
  expect((await previewAction(deps, { kind: 'healAll', clusterId })).refusals).toEqual([]);
});

it('an action that another change carries out is still held to its refusals and its consent', async () => {
  const { deps } = setUp([]);
  const order = { kind: 'clusterDestroy', clusterId, confirmName: 'orders' } as const;
  expect((await previewAction(deps, order)).runs).toEqual([{ host: 'host-1', what: 'delete' }]);
  const consent = { ...currentConsent(deps.nodes.status(clusterId)), generation: 2 };
  await expect(beginAction(deps, { order, consent })).rejects.toMatchObject({ failure: { kind: 'consentOutdated' } });
  await expect(beginAction(deps, { order: { ...order, confirmName: 'other' } })).rejects.toMatchObject({
    failure: { kind: 'refused' },
  });
});

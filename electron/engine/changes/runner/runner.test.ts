/** What the runner does for every change. `cluster.happened` lists locks, steps and calls to the nodes in their order. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Operation } from '../../../contract/model/model.ts';
import type { HostReader } from '../../hosts/port/host-port.ts';
import { nodeIdOf } from '../../monitoring/status/observed-under-test.ts';
import { asPerson } from '../../state/computer/person.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { advice } from '../../state/failures/pure/advice.ts';
import { type StoredCluster } from '../../state/store/records.ts';
import { down, ScriptedCluster } from '../actions/cluster-under-test.ts';
import { planChange, previewOfPlan } from './admission.ts';
import {
  type Change,
  type ChangeCaller,
  type ClusterLockRequest,
  type ClusterLock,
  type ChangePlan,
  type ChangeRunnerContext,
  type ChangeStep,
  type ChangeStepContext,
} from './change.ts';
import { consentOf, currentConsent } from './consent.ts';
import { fleetContext, storedExample as stored } from './fleet-under-test.ts';
import { withPartialProgress } from './outcomes.ts';
import { beginChange, runChangeInOperation, runNestedChange } from './runner.ts';

const { clusterId } = stored;
const failure = (kind: 'noQuorum' | 'lockLost' | 'lockedByOther' | 'noAuthorityKey' | 'consentOutdated') =>
  new FailureError({ kind, message: `It is ${kind}.`, nextStep: 'Look.' });
const outage = { kind: 'outage', text: 'Writes stop.' } as const;
const fail = (thrown: unknown) => () => {
  throw thrown;
};

let cluster: ScriptedCluster;
let deps: ChangeRunnerContext;
let claims: ClusterLockRequest[];
let loss: FailureError | null;
let lifecycle: StoredCluster['lifecycle'];

beforeEach(() => {
  const services = fleetContext();
  services.store.putCluster(stored);
  cluster = new ScriptedCluster({ voters: 3 });
  [claims, loss, lifecycle] = [[], null, 'provisioned'];
  const status = () => ({ ...cluster.status(), cluster: { ...cluster.status().cluster, lifecycle } });
  deps = {
    ...services,
    port: {} as HostReader,
    nodes: { ...cluster, status },
    newClaim: (request, { run }) => (claims.push(request), lockFor(run)),
    refuseWhileHeld: async () => void cluster.happened.push('looks for a lock'),
  };
});

function lockFor(run: ClusterLock['run']): ClusterLock {
  const lock = {
    run,
    isTaken: false,
    get loss() {
      return loss;
    },
    async take() {
      if (!lock.isTaken) cluster.happened.push('locks');
      lock.isTaken = true;
    },
    succeed: async (outcome: string) => void (lock.isTaken && cluster.happened.push(`records ${outcome}`)),
    fail: async (reason: string) => void (lock.isTaken && cluster.happened.push(`records ${reason}`)),
  };
  return lock;
}

type Part = Partial<ChangePlan<ChangeRunnerContext>>;
const step = (
  title: string,
  effect?: ChangeStep<never>['effect'],
  more: Partial<ChangeStep<ChangeStepContext<ChangeRunnerContext>>> = {},
) => ({
  id: title,
  title,
  effect,
  run: () => cluster.happened.push(title),
  ...more,
});
const change: Change<Part, null, ChangeRunnerContext> = {
  name: 'example',
  observe: () => null,
  plan: (part) => ({
    kind: 'clusterRestart',
    title: 'Change orders',
    cluster: stored,
    lock: 'majority',
    steps: [step('writes')],
    outcome: () => 'Done.',
    ...part,
  }),
};

async function run(order: Part, accepted: ChangeCaller = {}): Promise<Operation> {
  return deps.operations.settled((await beginChange(deps, change, { ...accepted, order })).operationId);
}

/** The failure of the call. Nothing may have happened. */
async function refusal(order: Part, accepted: ChangeCaller = {}) {
  const admit = () => cluster.happened.push('admits');
  const refused = await run({ ...order, admit }, accepted).then(() => null, failureOf);
  expect(refused === null ? [] : cluster.happened).toEqual([]);
  return refused;
}

function other(about: { kind?: Operation['kind']; clusterId?: string } = { clusterId }) {
  const { promise, resolve } = Promise.withResolvers<string>();
  const { operationId } = deps.operations.begin({ kind: 'clusterBackup', title: 'Back up', ...about }, ({ signal }) => {
    signal.addEventListener('abort', () => resolve(''));
    return promise;
  });
  return { operationId, end: () => deps.operations.stop(operationId) };
}

describe('the steps of an admin operation on a cluster', () => {
  it('run in their order, with the hosts locked from the first step that changes a host', async () => {
    const skipped = step('skipped', undefined, { applies: () => false });
    const steps = [skipped, step('looks', 'none'), step('writes'), step('checks', 'none')];
    const admit = () => cluster.happened.push('admits');
    expect(await run({ steps, admit, nodeId: nodeIdOf(2) })).toMatchObject({
      state: 'succeeded',
      outcome: 'Done.',
      kind: 'clusterRestart',
      clusterId,
      nodeId: nodeIdOf(2),
    });
    expect(cluster.happened.join()).toBe('admits,looks,locks,writes,checks,records Done.');
  });

  it.each<[Part, string]>([
    [{ lock: 'respect' }, 'looks for a lock,first,second'],
    [{ lock: 'ignore' }, 'first,second'],
    [{ lock: 'byStep' }, 'first,second'],
  ])('lock no host if the operation does not need it: %o', async (part, happened) => {
    await run({ ...part, steps: [step('first'), step('second')] });
    expect(cluster.happened.join()).toBe(happened);
  });

  it('lock as many hosts as the plan requires', async () => {
    await run({ lock: 'some' });
    expect(claims).toMatchObject([{ needs: 'some', title: 'Change orders', endsOrder: false }]);
  });

  it("are listed in the operation's preview and in its progress display", async () => {
    const rows = (name: string) => [{ hostId: null, host: null, step: name }];
    const steps = [step('a', 'none', { says: 'Look.', rows: rows('A') }), step('b', 'none', { rows: rows('B') })];
    const { plan } = await planChange(deps, change, { order: { steps, warnings: ['Slow.'] } });
    expect(previewOfPlan(plan)).toMatchObject({ runs: ['Look.'], warnings: ['Slow.'], refusals: [] });
    expect(cluster.happened).toEqual([]);
    expect((await run({ steps })).steps.map((one) => one.step)).toEqual(['A', 'B']);
  });

  it("run under the outer operation's lock if the operation is nested in another", async () => {
    const order = { steps: [step('inner')] };
    const nests = step('nests', undefined, { run: (work) => runNestedChange(work, change, { order }) });
    await run({ steps: [nests, step('outer')] });
    expect(cluster.happened.join()).toBe('locks,inner,outer,records Done.');
  });

  it('can run as part of a larger operation without conflicting with it', async () => {
    const { operationId } = deps.operations.begin({ kind: 'labUp', title: 'Lab', clusterId }, (inner) =>
      runChangeInOperation(deps, change, { order: {}, run: inner, why: 'a trial' }),
    );
    expect(await deps.operations.settled(operationId)).toMatchObject({ state: 'succeeded', outcome: 'Done.' });
    expect(deps.audit.list({ limit: 5 })).toMatchObject([{ operationId, why: 'a trial' }]);
  });

  it('change nothing more once the operation is stopped', async () => {
    const stops = step('stops', undefined, { run: (work) => void deps.operations.stop(work.run.operationId) });
    expect(await run({ steps: [stops, step('writes')] })).toMatchObject({ state: 'unknown' });
    expect(cluster.happened).not.toContain('writes');
  });
});

describe('a request to run an admin operation fails without any effect', () => {
  it('if its plan has reasons to refuse, which the error lists with their remedies', async () => {
    const remedy = { kind: 'showStatus', cluster: 'orders' } as const;
    expect(await refusal({ refusals: ['No.', advice('Never.', remedy)] })).toMatchObject({
      kind: 'refused',
      message: 'No. Never.',
      remedies: [remedy],
    });
  });

  it('with the specific error kind of a refusal that has one, which the preview shows too', async () => {
    const { plan } = await planChange(deps, change, { order: { refusals: [failure('noAuthorityKey')] } });
    expect(previewOfPlan(plan)).toMatchObject({
      refusals: ['It is noAuthorityKey. Look.'],
      failure: { kind: 'noAuthorityKey' },
    });
    expect(await refusal({ refusals: [failure('noAuthorityKey')] })).toMatchObject({ kind: 'noAuthorityKey' });
  });

  it('until a deletion is confirmed with the right name', async () => {
    const risks = [{ kind: 'deletion', subject: 'node-2', text: 'Its data is deleted.' }] as const;
    expect(await refusal({ risks })).toMatchObject({
      kind: 'notConfirmed',
      message: 'Its data is deleted. Nothing was changed.',
    });
    expect(await refusal({ risks }, { risks: [{ kind: 'deletion', subject: 'node-1' }] })).toMatchObject({
      kind: 'notConfirmed',
    });
    expect(await refusal({ risks }, { risks })).toBeNull();
  });

  it('until the operator accepts an outage that the preview warns of', async () => {
    const consent = { ...currentConsent(cluster.status()), outage: true };
    const order = { consent, warnings: [{ kind: 'outage', text: 'Writes stop.' }] } as const;
    expect(await refusal(order, { consent })).toMatchObject({
      kind: 'notAgreed',
      message: 'Writes stop. Nothing was changed.',
    });
    expect(await refusal(order, { risks: [{ kind: 'outage' }] })).toBeNull();
  });

  it('if it would now cause an outage that the approved preview did not show', async () => {
    const consent = currentConsent(cluster.status());
    expect(await refusal({ consent: { ...consent, outage: true }, risks: [outage] }, { consent })).toMatchObject({
      kind: 'consentOutdated',
    });
    expect(await refusal({ consent }, { consent })).toBeNull();
  });

  it('during a conflicting operation on the cluster', async () => {
    const { operationId } = other();
    expect(await refusal({})).toMatchObject({
      kind: 'busy',
      message: 'orders is busy with another operation: Back up.',
    });
    expect(await refusal({ touches: { needs: ['node n-1'] } })).toMatchObject({ kind: 'busy' });
    expect(await refusal({ touches: { needs: ['data'] } })).toBeNull();
    expect(await refusal({}, { askedBy: operationId })).toBeNull();
  });

  it("during a team member's operation, and names them", async () => {
    await asPerson({ name: 'olga', role: 'operator' }, other);
    expect(await refusal({})).toMatchObject({
      message: 'orders is busy with another operation: Back up, started by olga.',
    });
  });

  it('while the local trial hosts of its cluster are being shut down, but not during work on other clusters', async () => {
    other({ clusterId: 'c-00000009' });
    other({ kind: 'labDown' });
    expect(await refusal({ cluster: { ...stored, origin: 'lab' } })).toMatchObject({ kind: 'busy' });
    expect(await refusal({})).toBeNull();
  });

  it('while the cluster is half destroyed, unless the operation handles that case itself', async () => {
    lifecycle = 'destroying';
    expect(await refusal({})).toMatchObject({ kind: 'unfinishedChange', nextStep: expect.stringContaining('Destroy') });
    expect(await refusal({ unfinished: 'judged' })).toBeNull();
  });

  it('but not for a cluster that is yet to be created, which can have no unfinished operation', async () => {
    lifecycle = 'destroying';
    expect(await refusal({ cluster: { ...stored, clusterId: 'c-00000009' } })).toBeNull();
  });

  it('for the second of two simultaneous requests', async () => {
    const ends = await Promise.allSettled([run({}), run({})]);
    expect(ends).toMatchObject([{ status: 'fulfilled' }, { reason: { failure: { kind: 'busy' } } }]);
  });
});

it("an admin operation's preview lists all risks, and repeats as warnings only those that are certain and are not deletions", async () => {
  const deletion = { kind: 'deletion', subject: 'orders', text: 'The data is deleted.' } as const;
  const possible = { kind: 'loss', isPossible: true, text: 'Writes may be lost.' } as const;
  const { plan } = await planChange(deps, change, {
    order: { warnings: ['Slow.', outage], risks: [deletion, possible] },
  });
  expect(previewOfPlan(plan)).toMatchObject({ warnings: ['Slow.', outage.text], risks: [outage, deletion, possible] });
});

it("planning an admin operation reads the cluster's state again if another operation on it ended during the read", async () => {
  const ending = [other(), other({ clusterId: 'c-00000009' })];
  let inspects = 0;
  const observe = async () => (await ending[inspects++]?.end(), null);
  await planChange(deps, { ...change, observe }, { order: {} });
  expect(inspects).toBe(2);
});

describe("the operator's approval of an admin operation is checked again", () => {
  const stops = (more = {}) => step('stops', 'stopsVoter', { stops: { nodeId: nodeIdOf(2), verb: 'stop' }, ...more });
  const becomes = (example: ScriptedCluster['example']) =>
    step('meanwhile', 'none', { run: () => (cluster.example = example) });

  it('before the first step that changes anything', async () => {
    const steps = [becomes({ voters: 5 }), step('writes')];
    const { failure } = await run({ steps }, { consent: currentConsent(cluster.status()) });
    expect([failure?.kind, cluster.happened]).toEqual(['consentOutdated', []]);
  });

  it('but not for an operation that ignores the lock on the hosts', async () => {
    const consent = { ...currentConsent(cluster.status()), generation: 2 };
    expect(await run({ lock: 'ignore' }, { consent })).toMatchObject({ state: 'succeeded' });
  });

  it('but not against the members that the operation itself has changed', async () => {
    const steps = [step('adds'), becomes({ voters: 5 }), step('writes')];
    expect(await run({ steps }, { consent: currentConsent(cluster.status()) })).toMatchObject({ state: 'succeeded' });
  });

  it('before each step that has its own approval check', async () => {
    const holds = step('c', 'stopsVoter', { checkConsent: () => cluster.happened.push('holds') });
    const outdated = step('d', 'touchesData', { checkConsent: () => Promise.reject(failure('consentOutdated')) });
    await run({ steps: [step('a', 'none'), step('b'), holds, outdated] });
    expect(cluster.happened.join()).toBe('a,locks,b,holds,c,records It is consentOutdated.');
  });

  it("by asking the nodes for the cluster's maintenance lock around a step that stops one of them", async () => {
    await run({ steps: [stops()] });
    expect(cluster.happened.join()).toBe('locks,takeTurn,stops,releaseTurn,records Done.');
  });

  it.each([
    ['has no consent', undefined, 'wouldLoseQuorum'],
    ['foresees no outage', false, 'wouldLoseQuorum'],
    ['foresees the outage', true, undefined],
  ])(
    'before a node stop that would cost the quorum, with an outage accepted and a plan that %s',
    async (_, foresees, kind) => {
      const steps = [becomes({ voters: 3, change: { 3: down('stopped') } }), stops()];
      const consent = foresees === undefined ? undefined : consentOf(cluster.status(), { outage: foresees });
      expect((await run({ steps, consent }, { risks: [outage] })).failure?.kind).toBe(kind);
      expect(cluster.happened.includes('stops')).toBe(kind === undefined);
    },
  );

  it.each([
    [[], 'wouldLoseQuorum'],
    [[outage], undefined],
  ])('before a stop, if only the caller foresaw an outage, and accepted the risks %j', async (risks, kind) => {
    const steps = [becomes({ voters: 3, change: { 3: down('stopped') } }), stops()];
    const consent = consentOf(cluster.status(), { outage: false });
    const { failure } = await run({ steps, consent }, { risks, consent: { ...consent, outage: true } });
    expect(failure?.kind).toBe(kind);
  });
});

describe('the failure of an admin operation', () => {
  const fails = (error: unknown) => step('fails', undefined, { run: fail(error) });
  const nextAction = advice('Run it again.', { kind: 'applyPlan', cluster: 'orders' });
  const saysRouteOn: Part = { onFailure: (_, error, done) => withPartialProgress(error, done, nextAction) };

  it('says what was done last and how to continue, also on the hosts and in the audit log', async () => {
    const first = [step('a', 'none', { done: 'One is done.' }), step('b', 'none', { done: () => 'Two are done.' })];
    const steps = [...first, step('c', 'none'), fails(failure('noQuorum')), step('d', 'none')];
    const message = 'It is noQuorum. Two are done.';
    expect((await run({ steps, ...saysRouteOn, audit: { plan: 'abc' } }, { why: 'old' })).failure).toMatchObject({
      kind: 'noQuorum',
      message,
      nextStep: 'Look. Run it again.',
      remedies: [{ kind: 'applyPlan' }],
    });
    expect(cluster.happened.join()).toBe(`a,b,c,locks,records ${message}`);
    expect(deps.audit.list({ limit: 5 })).toMatchObject([
      { title: 'Change orders', result: 'failed', outcome: message, why: 'old', plan: 'abc' },
    ]);
  });

  it('gives no advice on continuing if no step was done', async () => {
    expect((await run({ steps: [fails(failure('noQuorum'))], ...saysRouteOn })).failure).toMatchObject({
      nextStep: 'Look.',
    });
  });

  it('caused by stopping the operation ends as unknown, and says how to continue', async () => {
    const stops = step('a', 'none', {
      done: 'One is done.',
      run: (work) => void deps.operations.stop(work.run.operationId),
    });
    expect(await run({ steps: [stops, step('b')], ...saysRouteOn })).toMatchObject({
      state: 'unknown',
      failure: { kind: 'stoppedMidway', message: 'One is done.', nextStep: 'Run it again.' },
    });
  });

  it("can be replaced by the plan's onFailure, which runs while the lock is held", async () => {
    const onFailure = () => (cluster.happened.push('cleans up'), failure('lockedByOther'));
    await run({ steps: [fails(failure('noQuorum'))], onFailure });
    expect(cluster.happened.join()).toBe('locks,cleans up,records It is lockedByOther.');
  });

  it('is reported as lockLost if the lock was lost', async () => {
    loss = failure('lockLost');
    expect((await run({ steps: [fails(failure('noQuorum'))] })).failure?.kind).toBe('lockLost');
  });
});

it('an admin operation whose outcome is unknown is recorded as unknown in the audit log', async () => {
  expect(await run({ outcome: () => ({ state: 'unknown', outcome: 'Perhaps.' }) })).toMatchObject({ state: 'unknown' });
  expect(cluster.happened.at(-1)).toBe('records Perhaps.');
  expect(deps.audit.list({ limit: 5 })).toMatchObject([{ result: 'unknown', outcome: 'Perhaps.' }]);
});

it('an unfinished restore stays on record until an operation that supersedes it succeeds', async () => {
  const orders: unknown[] = [];
  const order = { command: 'restore' };
  deps.store.cluster = () => ({ ...stored, order }) as unknown as StoredCluster;
  deps.store.putCluster = (put) => void orders.push(put.order);
  await run({ unfinished: 'judged' });
  await run({ unfinished: 'ends', steps: [step('fails', undefined, { run: fail(failure('noQuorum')) })] });
  expect(orders).toEqual([]);
  await run({ unfinished: 'ends' });
  expect([orders, claims.at(-1)?.endsOrder]).toEqual([[undefined], true]);
});

it('an admin operation whose success cannot be recorded on the hosts fails, and its onFailure handler runs', async () => {
  const succeed = () => Promise.reject(failure('lockLost'));
  deps = { ...deps, newClaim: (_, at) => ({ ...lockFor(at.run), succeed }) };
  const ended = await run({ onFailure: (_, error) => (cluster.happened.push('is told'), error) });
  expect(ended.failure?.kind).toBe('lockLost');
  expect(cluster.happened).toContain('is told');
});

/** How the runner admits and runs an action. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Action } from '../../../contract/changes/actions.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { linksBetweenGroups } from '../../../shared/partitions.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { NOW, nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { type OperationSpec, OperationManager } from '../../state/operations/operations.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { FleetStore } from '../../state/store/store.ts';
import { rollingRestartChange } from '../install/cluster/restart.ts';
import type { ChangeCaller, ChangeOutcome, ChangeRunnerContext } from '../runner/change.ts';
import { nodeResource } from '../runner/conflicts.ts';
import { fleetContext, storedExample } from '../runner/fleet-under-test.ts';
import { beginChange } from '../runner/runner.ts';
import { type ActionContext, actionChange, previewAction } from './actions.ts';
import { down, ScriptedCluster } from './cluster-under-test.ts';
import { actionKindOf } from './registry.ts';

const clusterId = 'c-00000001';
const nodeId = nodeIdOf(2);
const healing: Action[] = [
  { kind: 'heal', clusterId, faultId: 'f-00000001' },
  { kind: 'healAll', clusterId },
];
const others: Action[] = [
  { kind: 'nodeStop', clusterId, nodeId },
  { kind: 'nodeRestart', clusterId, nodeId },
  { kind: 'nodeKill', clusterId, nodeId },
  { kind: 'failover', clusterId, target: nodeId },
  { kind: 'partition', clusterId, links: linksBetweenGroups([[1, 2], [3]]), ttlMs: 30_000 },
];

describe("an operator's action on a cluster while another operation is running", () => {
  let dir: string;
  let store: FleetStore;
  let operations: OperationManager;
  let origin: 'operator' | 'lab';
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'synod-actions-'));
    store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => NOW });
    operations = new OperationManager({ store, log: pino({ level: 'silent' }), clock: () => NOW });
    origin = 'operator';
  });
  afterEach(async () => {
    await operations.close();
    store.close();
    rmSync(dir, { recursive: true });
  });

  const refused = async (...actions: Action[]) => {
    const example = observedExample({ voters: 3 });
    const deps = {
      operations,
      faults: { observed: () => example },
      nodes: new ScriptedCluster({ voters: 3 }),
      background: new AbortController(),
      store: { cluster: () => ({ ...example.cluster, origin }), listClusters: () => [], getCluster: () => null },
    } as unknown as ActionContext;
    const previews = await Promise.all(actions.map((action) => previewAction(deps, action)));
    return previews.map(({ refusals }) => refusals.some((reason) => reason.includes('is busy with another operation')));
  };
  const begin = (kind: Operation['kind'], about: Partial<OperationSpec> = { clusterId }) =>
    operations.begin({ kind, title: 'Something', ...about }, async (run) => {
      await new Promise((_, reject) => run.signal.addEventListener('abort', () => reject(run.signal.reason)));
      return '';
    });

  it.each<Operation['kind']>(['clusterCreate', 'clusterDestroy', 'clusterRestore', 'clusterRecover', 'labUp'])(
    'during %s, every action except healing is refused',
    async (kind) => {
      begin(kind);
      expect(await refused(...others)).toEqual(others.map(() => true));
      expect(await refused(...healing)).toEqual([false, false]);
    },
  );

  it("during a host's reboot, only the stop of a node on that host is refused, because the reboot would undo it", async () => {
    const hosts = observedExample({ voters: 3 }).members.filter((member) => member.nodeId === nodeId);
    begin('hostReboot', { changes: ['nodes'], reserves: hosts.map(({ hostId }) => hostId) });
    const stop = { kind: 'nodeStop', clusterId, nodeId } as const;
    expect(await refused(stop, { ...stop, kind: 'nodeStart' }, { ...stop, nodeId: nodeIdOf(3) })).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('while the local trial hosts are shut down, every action on a trial cluster is refused, except removing injected faults', async () => {
    begin('labDown', {});
    expect(await refused(...others)).toEqual(others.map(() => false));
    origin = 'lab';
    expect(await refused(...others)).toEqual(others.map(() => true));
    expect(await refused(...healing)).toEqual([false, false]);
  });

  it('during work on one node, only the stop, restart or start of that node is refused, and never a kill', async () => {
    begin('nodeRestart', { clusterId, changes: [nodeResource(nodeId)] });
    expect(await refused(...others)).toEqual([true, true, false, false, false]);
    expect(await refused({ kind: 'nodeStop', clusterId, nodeId: nodeIdOf(3) })).toEqual([false]);
    expect(await refused({ kind: 'nodesStart', clusterId, nodeIds: [nodeId, nodeIdOf(3)] })).toEqual([true]);
    expect(await refused({ kind: 'nodesStart', clusterId, nodeIds: [nodeIdOf(3)] })).toEqual([false]);
  });

  it('during work on all nodes, the stop, restart or start of any node is refused', async () => {
    begin('certificatesRotate', { clusterId, changes: ['nodes'] });
    expect(await refused(...others)).toEqual([true, true, false, false, false]);
    expect(await refused({ kind: 'nodesStart', clusterId, nodeIds: [nodeId] })).toEqual([true]);
  });

  it('during a rolling restart, a stop, a restart and a failover are refused', async () => {
    const { touches } = rollingRestartChange.plan(
      { clusterId },
      {
        cluster: storedExample,
        status: clusterStatusOf(observedExample({ voters: 3 })),
        nodes: [],
        skipped: [],
        pending: [],
      },
    );
    begin('clusterRestart', { clusterId, ...touches });
    expect(await refused(...others)).toEqual([true, true, false, true, false]);
  });

  it('during work on another cluster, no action is refused', async () => {
    begin('clusterDestroy', { clusterId: 'c-00000009' });
    expect(await refused(...others)).toEqual(others.map(() => false));
  });
});

describe("running an operator's action, such as a node restart,", () => {
  const restart: Action = { kind: 'nodeRestart', clusterId, nodeId };

  /** A restart only notes that it has run, and returns `outcome`. */
  function setUp({
    voters = 3,
    lifecycle = 'provisioned',
    outcome = 'Done.',
  }: {
    voters?: number;
    lifecycle?: StoredCluster['lifecycle'];
    outcome?: ChangeOutcome;
  } = {}) {
    const nodes = new ScriptedCluster({ voters });
    const note = async (what: string) => void nodes.happened.push(what);
    const spy = vi.spyOn(actionKindOf(restart), 'run').mockImplementation(() => note('restarts').then(() => outcome));
    onTestFinished(() => spy.mockRestore());
    const cluster = { ...observedExample(nodes.example).cluster, lifecycle };
    const newClaim: ChangeRunnerContext['newClaim'] = (_, { run }) => ({
      run,
      isTaken: false,
      loss: null,
      take: () => note('locks'),
      succeed: async () => {},
      fail: async () => {},
    });
    const context = fleetContext(nodes.clock);
    const deps = {
      ...context,
      store: Object.assign(context.store, { cluster: () => cluster }),
      faults: { observed: () => ({ ...observedExample(nodes.example), cluster }) },
      nodes,
      background: new AbortController(),
      newClaim,
      refuseWhileHeld: () => note('looks for a lock'),
    } as unknown as ActionContext;
    const act = async (order: Action, caller: ChangeCaller = {}) =>
      deps.operations.settled((await beginChange(deps, actionChange, { ...caller, order })).operationId);
    return { deps, act, nodes, happened: nodes.happened };
  }

  it("checks whether another operation holds the cluster's lock on the hosts, but does not take that lock", async () => {
    const { act, happened } = setUp();
    expect(await act(restart)).toMatchObject({ state: 'succeeded', outcome: 'Done.' });
    expect(happened.join()).toBe('looks for a lock,takeTurn,restarts,releaseTurn');
  });

  it('reports its outcome as unknown if it cannot tell whether its work took effect', async () => {
    const { act } = setUp({ outcome: { state: 'unknown', outcome: 'Perhaps.' } });
    expect(await act(restart)).toMatchObject({ state: 'unknown', outcome: 'Perhaps.' });
  });

  it('runs no step if there is nothing to do', async () => {
    const { act, happened } = setUp();
    const { outcome } = await act({ kind: 'nodeStart', clusterId, nodeId });
    expect([outcome, happened]).toEqual(['node-2 is already running; nothing to do.', ['waits']]);
  });

  it.for([
    ['nodeStart', {}, { 2: down('stopped') }],
    ['nodeStop', { 2: down('stopped') }, {}],
  ] as const)(
    'does not skip a %s as needless if fresh node status shows that another operator did the opposite',
    async ([kind, last, next]) => {
      const { deps, nodes } = setUp();
      [nodes.example, nodes.next] = [
        { voters: 3, change: last },
        { voters: 3, change: next },
      ];
      const { isNoOp, runs } = await previewAction(deps, { kind, clusterId, nodeId });
      expect([isNoOp, runs.length]).toEqual([undefined, 1]);
    },
  );

  it("is refused while the cluster's destruction is unfinished, unless it removes injected faults", async () => {
    const { deps, act } = setUp({ lifecycle: 'destroying' });
    await expect(act(restart)).rejects.toMatchObject({ failure: { kind: 'refused' } });
    expect((await previewAction(deps, { kind: 'healAll', clusterId })).refusals).toEqual([]);
  });

  it('restarts one of only two voters only after the operator has accepted the outage', async () => {
    const { deps, act, happened } = setUp({ voters: 2 });
    const { consent, risks } = await previewAction(deps, restart);
    for (const caller of [{}, { consent, risks: [{ kind: 'interruption' }] }] as const)
      await expect(act(restart, caller)).rejects.toMatchObject({ failure: { kind: 'notAgreed' } });
    expect(happened).toEqual([]);
    expect(await act(restart, { consent, risks })).toMatchObject({ state: 'succeeded' });
  });
});

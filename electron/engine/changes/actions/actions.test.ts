/** What stands in the way of what, while an operation is under way. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Action, availableActionSchema } from '../../../contract/changes/actions.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { linksBetweenGroups } from '../../../shared/partitions.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { type Example, NOW, nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { type OperationSpec, OperationManager } from '../../state/operations/operations.ts';
import { FleetStore } from '../../state/store/store.ts';
import { rollingRestartChange } from '../install/cluster/restart.ts';
import { nodeResource } from '../runner/conflicts.ts';
import { storedExample } from '../runner/fleet-under-test.ts';
import { type ActionContext, availableActionsOf, previewAction } from './actions.ts';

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
  { kind: 'clusterDestroy', clusterId, confirmName: 'orders' },
];

describe('while an operation is under way', () => {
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
      previewDestruction: () => [],
      faults: { observed: () => example },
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
    '%s: only healing goes on',
    async (kind) => {
      begin(kind);
      expect(await refused(...others)).toEqual(others.map(() => true));
      expect(await refused(...healing)).toEqual([false, false]);
    },
  );

  it('a reboot would undo the stop of a node on its host, and lets other actions go on', async () => {
    const hosts = observedExample({ voters: 3 }).members.filter((member) => member.nodeId === nodeId);
    begin('hostReboot', { changes: ['nodes'], reserves: hosts.map(({ hostId }) => hostId) });
    const stop = { kind: 'nodeStop', clusterId, nodeId } as const;
    expect(await refused(stop, { ...stop, kind: 'nodeStart' }, { ...stop, nodeId: nodeIdOf(3) })).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('labDown: on a cluster of the lab only healing goes on', async () => {
    begin('labDown', {});
    expect(await refused(...others)).toEqual(others.map(() => false));
    origin = 'lab';
    expect(await refused(...others)).toEqual(others.map(() => true));
    expect(await refused(...healing)).toEqual([false, false]);
  });

  it('work on one node is in the way of work on that node, and a kill of none', async () => {
    begin('nodeRestart', { clusterId, changes: [nodeResource(nodeId)] });
    expect(await refused(...others.slice(0, 5))).toEqual([true, true, false, false, false]);
    expect(await refused({ kind: 'nodeStop', clusterId, nodeId: nodeIdOf(3) })).toEqual([false]);
    expect(await refused({ kind: 'nodesStart', clusterId, nodeIds: [nodeId, nodeIdOf(3)] })).toEqual([true]);
    expect(await refused({ kind: 'nodesStart', clusterId, nodeIds: [nodeIdOf(3)] })).toEqual([false]);
  });

  it('work on all nodes is in the way of work on any', async () => {
    begin('certificatesRotate', { clusterId, changes: ['nodes'] });
    expect(await refused(...others.slice(0, 5))).toEqual([true, true, false, false, false]);
    expect(await refused({ kind: 'nodesStart', clusterId, nodeIds: [nodeId] })).toEqual([true]);
  });

  it('a rolling restart would undo the stop of a node, and a failover', async () => {
    const { touches } = rollingRestartChange.plan(
      { clusterId },
      { cluster: storedExample, nodes: [], skipped: [], pending: [] },
    );
    begin('clusterRestart', { clusterId, ...touches });
    expect(await refused(...others.slice(0, 5))).toEqual([true, true, false, true, false]);
  });

  it('another cluster’s work is in nobody’s way', async () => {
    begin('clusterDestroy', { clusterId: 'c-00000009' });
    expect(await refused(...others)).toEqual(others.map(() => false));
  });
});

describe('availableActionsOf', () => {
  const stopped = { service: { state: 'stopped', pid: null }, sample: false } as const;
  const titles = (example: Example) =>
    availableActionsOf(clusterStatusOf(observedExample(example))).map(
      (offer) => availableActionSchema.parse(offer).title,
    );

  it('offers what is of use for each node as it is', () => {
    expect(titles({ voters: 3, change: { 2: stopped } })).toEqual([
      'Restart node-1',
      'Stop node-1',
      'Kill node-1 with SIGKILL',
      'Isolate node-1 for 60 s',
      'Pause node-1 for 10 s',
      'Start node-2',
      'Make node-3 the leader',
      'Restart node-3',
      'Stop node-3',
      'Kill node-3 with SIGKILL',
      'Isolate node-3 for 60 s',
      'Pause node-3 for 10 s',
      'Destroy orders and its data',
    ]);
  });

  it('offers first what is about the whole cluster', () => {
    const offered = titles({ voters: 3, partition: [[1], [2, 3]], change: { 2: stopped, 3: stopped } });
    expect(offered.slice(0, 2)).toEqual(['Heal everything on orders', 'Start node-2 and node-3']);
  });
});

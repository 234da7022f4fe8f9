/** Tests forgetting hosts, with a store on disk and hosts that answer or not. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { foundingMemberFields, type StoredCluster, type StoredHost } from '../../state/store/records.ts';
import { FleetStore } from '../../state/store/store.ts';
import { forgetNodesOn } from './gone-host.ts';
import { forgetOrphanedNodesIn, restoreOrphanedNodes, rememberOrphanedNodes } from './returned-host.ts';

let dir: string;
let store: FleetStore;
const forgotten: string[] = [];
const answering = new Set<string>();

const hostOf = (number: number): StoredHost => ({
  hostId: `h-0000000${number}`,
  name: `db${number}`,
  address: `192.0.2.${number}`,
  port: 22,
  user: 'ops',
  auth: { kind: 'default' },
  alias: null,
  via: null,
  transport: 'builtin',
  origin: 'operator',
  addedAtUnixMs: 0,
  facts: null,
  place: { machineId: `machine-${number}`, bootId: 'a', homeDevice: '1', homeInode: '2' },
});
const cluster: StoredCluster = {
  clusterId: 'c-00000001',
  name: 'orders',
  origin: 'operator',
  createdAtUnixMs: 0,
  lifecycle: 'provisioned',
  runtimeVersion: 'v24',
  releaseVersion: '1',
  heartbeatMs: 50,
  electionTimeoutMs: 300,
  place: 'home',
  founders: [],
};
const putNode = (number: number, isLeaving = false) =>
  store.putMember({
    ...foundingMemberFields,
    clusterId: cluster.clusterId,
    hostId: hostOf(number).hostId,
    nodeId: `n-0000000${number}`,
    memberSlot: number,
    name: `node-${number}`,
    address: hostOf(number).address,
    peerPort: 2380,
    clientPort: 2379,
    dataFolder: null,
    isLeaving,
  });

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'synod-gone-'));
  store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => 0 });
  for (const number of [1, 2, 3]) store.putHost(hostOf(number));
  store.putCluster(cluster);
  for (const number of [1, 2, 3]) putNode(number);
  forgotten.length = 0;
  answering.clear();
});
afterEach(() => {
  store.close();
  rmSync(dir, { recursive: true });
});

const forget = (number: number, confirmName: string | null = `db${number}`) =>
  forgetNodesOn(
    {
      store,
      hosts: {
        get: (hostId) => store.getHost(hostId) ?? hostOf(number),
        gather: (hostId) => (answering.has(hostId) ? Promise.resolve() : Promise.reject(new Error('no route to host'))),
      },
      nodes: { status: (id) => clusterStatusOf({ ...observedExample({ voters: 3 }), cluster: store.cluster(id) }) },
      agents: { detach: () => Promise.resolve() },
      forgetCluster: async (clusterId) => void forgotten.push(clusterId),
    },
    { hostId: hostOf(number).hostId, confirmName },
  );
const failureOf = (work: Promise<void>) =>
  work.then(
    () => null,
    (error: unknown) => (error instanceof FailureError ? error.failure : null),
  );

it('a host with an active cluster member cannot be removed from the inventory, and the error says how to free it', async () => {
  const failure = await failureOf(forget(2));
  expect(failure).toMatchObject({ kind: 'hostInUse' });
  // The remedies must first name what makes the refused call work.
  expect(failure?.remedies).toEqual([
    { kind: 'removeNode', cluster: 'orders', node: 'node-2' },
    { kind: 'replaceNode', cluster: 'orders', node: 'node-2' },
    { kind: 'removeHost', host: 'db2' },
    { kind: 'forgetHost', host: 'db2' },
  ]);
  expect(failure?.nextStep).not.toContain('destroy');
});

it('an unreachable host whose node was replaced is removed from the inventory once its name is typed, and the cluster stays', async () => {
  putNode(2, true);
  expect(await failureOf(forget(2, null))).toMatchObject({ kind: 'notConfirmed' });
  answering.add(hostOf(2).hostId);
  expect(await failureOf(forget(2))).toMatchObject({ kind: 'hostAnswers' });
  answering.clear();
  await forget(2);
  expect(store.listLeaving(cluster.clusterId)).toEqual([]);
  expect(forgotten).toEqual([]);
});

it('the host of a node dropped by a disaster recovery cannot be removed from the inventory while that recovery can be abandoned', async () => {
  putNode(2, true);
  const order = {
    command: { kind: 'recover', without: [] },
    generation: { number: 2, startedAtUnixMs: 0 },
    fenced: [],
  };
  const recovering = { ...cluster, lifecycle: 'incomplete', order } as unknown as StoredCluster;
  vi.spyOn(store, 'cluster').mockReturnValue(recovering);
  expect(await failureOf(forget(2))).toMatchObject({ kind: 'unfinishedChange' });
});

it('a partly destroyed cluster is removed from the inventory together with the last of its hosts', async () => {
  store.putCluster({ ...cluster, lifecycle: 'destroying' });
  await forget(1);
  await forget(2);
  expect(forgotten).toEqual([]);
  await forget(3);
  expect(forgotten).toEqual([cluster.clusterId]);
});

it('a host that is added to the inventory again gets its old nodes listed as leaving their cluster, so that they can be deleted', async () => {
  putNode(2, true);
  await forget(2);
  store.removeHost(hostOf(2).hostId);
  const returned = { ...hostOf(2), hostId: 'h-00000009' };
  store.putHost(returned);
  expect(restoreOrphanedNodes(store, hostOf(3))).toEqual([]);
  expect(restoreOrphanedNodes(store, returned)).toEqual([]);
  expect(store.listLeaving(cluster.clusterId)).toMatchObject([{ name: 'node-2', hostId: returned.hostId }]);
  expect(restoreOrphanedNodes(store, returned)).toEqual([]);
});

it('a host that is added to the inventory again is recognised by the path of its home directory if the inode has changed', async () => {
  const withHome = (home: string, homeInode: string): StoredHost => ({
    ...hostOf(2),
    place: { machineId: 'machine-2', bootId: 'b', homeDevice: '1', homeInode },
    facts: { home } as StoredHost['facts'],
  });
  putNode(2, true);
  rememberOrphanedNodes(store, withHome('/home/ops', '9'), store.listLeaving(cluster.clusterId));
  store.removeMember('n-00000002');
  restoreOrphanedNodes(store, withHome('/home/other', '11'));
  expect(store.listLeaving(cluster.clusterId)).toEqual([]);
  restoreOrphanedNodes(store, withHome('/home/ops', '132'));
  expect(store.listLeaving(cluster.clusterId)).toMatchObject([{ name: 'node-2' }]);
});

it('a cluster that was destroyed while a host was gone is listed again, under an unused name, when that host returns with its leftover node', async () => {
  store.putCluster({ ...cluster, lifecycle: 'destroying' });
  await forget(2);
  store.removeCluster(cluster.clusterId);
  store.putCluster({ ...cluster, clusterId: 'c-00000002' });
  expect(restoreOrphanedNodes(store, hostOf(2))).toEqual([cluster.clusterId]);
  expect(store.getCluster(cluster.clusterId)).toMatchObject({ name: cluster.clusterId, lifecycle: 'destroying' });
  expect(store.listMembers(cluster.clusterId)).toMatchObject([{ name: 'node-2' }]);
});

it.for([
  ['/state/lab', []],
  ['/state/la', [cluster.clusterId]],
] as const)(
  "a host that is added to the inventory again brings its cluster's entry back only if its home was not in the deleted directory %s",
  ([deleted, recalled]) => {
    const host = { ...hostOf(2), facts: { home: '/state/lab/host-2' } as StoredHost['facts'] };
    rememberOrphanedNodes(store, host, store.listMembersOnHost(host.hostId));
    store.removeCluster(cluster.clusterId);
    forgetOrphanedNodesIn(store, deleted);
    expect(restoreOrphanedNodes(store, host)).toEqual(recalled);
  },
);

import { expect, it } from 'vitest';
import { upgradeNeedFor } from '../../../migrations/minimum-release.ts';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import { nodeIdOf, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { type StoredHost, storedClusterSchema, storedHostSchema } from '../../../state/store/records.ts';
import { pendingClusterUpdate, type HostedCluster, type HostChangeFacts, judgeHostChange } from './host-change-plan.ts';
import type { HomeFolderChange } from './other-home.ts';

const login = { name: 'db1', address: '192.0.2.1', port: 22, user: 'ops', auth: { kind: 'agent' } };
const host = { ...login, hostId: 'h-00000001', origin: 'operator', addedAtUnixMs: 0, facts: null, place: null };
const before = { ...storedHostSchema.parse(host), facts: { home: '/home/ops' } } as StoredHost;

function carried(voters: number, changed: Partial<HostedCluster> = {}): HostedCluster {
  const status = clusterStatusOf(observedExample({ voters }));
  const cluster = storedClusterSchema.parse({ ...status.cluster, runtimeVersion: '24', releaseVersion: 'now' });
  return { cluster, status, conflicts: [], hasKey: true, unsignable: [], away: [], stopped: new Set(), ...changed };
}

function factsOf(cluster: HostedCluster, changed: Partial<HostChangeFacts> = {}): HostChangeFacts {
  const wanted = { ...before, address: '192.0.2.9' };
  const tried = { facts: { privilege: 'none' }, unfit: [] } as const;
  return { before, wanted, moves: true, carried: [], clusters: [cluster], login: tried, others: [], ...changed };
}

it.for([
  [2, true, true],
  [3, true, false],
  [2, false, false],
] as const)('editing a host of %i voters (new addresses: %s) stops writes: %s', ([voters, moves, outage]) => {
  expect(judgeHostChange(factsOf(carried(voters), { moves }))).toMatchObject({
    refusals: [],
    risks: outage ? [{ kind: 'outage' }] : [],
    stopsWrites: outage,
    restartsNodes: moves,
    consents: moves ? [{ outage }] : [],
  });
});

const inSystem = carried(3, { cluster: { ...carried(3).cluster, place: 'system' } });
const withOtherHome = (found: Partial<HomeFolderChange>) => {
  const usual = { was: '/home/ops', is: '/home/other', hasNodes: false, isOldInUse: false, isReinstalled: false };
  return factsOf(carried(3), {
    moves: false,
    login: { facts: { privilege: 'none' }, unfit: [], otherHome: { ...usual, ...found } },
  });
};
const MOVE = 'mv -T /home/ops/.synod /home/other/.synod';

it.for([
  ['a running operation', factsOf(carried(3, { conflicts: ['It runs.'] })), 'It runs.'],
  ['a move without the key', factsOf(carried(3, { hasKey: false })), 'key'],
  ['an address that the CA may not sign for', factsOf(carried(3, { unsignable: ['Not that.'] })), 'Not that.'],
  [
    'an address that the nodes cannot use',
    factsOf(carried(3), { login: { facts: { privilege: 'none' }, unfit: ['Not there.'] } }),
    'Not there.',
  ],
  ['a copy of a home that is still in use', withOtherHome({ hasNodes: true, isOldInUse: true }), 'Log in as ops'],
  ['another home without the nodes, once the old login has gone', withOtherHome({}), MOVE],
  ['a login without root, in the system place', factsOf(inSystem), 'cannot become root'],
] as const)("editing a host's login or address is refused for %s", ([, facts, why]) => {
  expect(judgeHostChange(facts).refusals).toEqual([expect.stringContaining(why)]);
});

it.for([
  [3, [], undefined],
  [3, ['db2'], false],
  [3, ['db2', 'db3'], true],
  [4, ['db2', 'db3'], true],
] as const)('editing one of %i hosts, with %o down, defers the cluster update: %s', ([voters, away, waits]) => {
  const cluster = carried(voters, { away });
  expect(pendingClusterUpdate(factsOf(cluster), cluster)?.waits).toBe(waits);
});

it("changing a host's SSH key file while no other host is reachable needs no later update of the cluster", () => {
  const cluster = carried(3, { away: ['db2', 'db3'] });
  const { before } = factsOf(cluster);
  const changing = (more: object) => factsOf(cluster, { moves: false, wanted: { ...before, ...more } });
  expect(pendingClusterUpdate(changing({ auth: { kind: 'key', path: '/new' } }), cluster)).toEqual({
    waits: true,
    why: null,
  });
  expect(judgeHostChange(changing({ port: 2222 })).warnings).toEqual([
    expect.stringContaining('cannot be updated yet'),
  ]);
});

it("without the CA key, a host's SSH login can still be changed, but updating the cluster with it is deferred", () => {
  const cluster = carried(3, { hasKey: false });
  const facts = factsOf(cluster, { moves: false });
  expect(judgeHostChange(facts).refusals).toEqual([]);
  expect(pendingClusterUpdate(facts, cluster)?.waits).toBe(true);
});

it("editing a host's SSH login accepts a new home directory that holds its nodes, and any home on a reinstalled host", () => {
  expect(judgeHostChange(withOtherHome({ hasNodes: true }))).toMatchObject({ refusals: [], warnings: [] });
  expect(judgeHostChange(withOtherHome({ isReinstalled: true }))).toMatchObject({
    refusals: [],
    warnings: [expect.stringContaining(MOVE)],
  });
});

it("editing a host's SSH login accepts root if the nodes are installed system-wide", () => {
  const asRoot = { facts: { privilege: 'root' }, unfit: [] } as const;
  expect(judgeHostChange(factsOf(inSystem, { login: asRoot })).refusals).toEqual([]);
});

it('editing a host is refused if the new SSH login fails, with an offer to trust an unknown host key but not a changed one', () => {
  const failing = (kind: 'hostKeyUnknown' | 'hostKeyChanged') => {
    const { failure } = new FailureError({ kind, message: 'No.', nextStep: 'Look.' });
    const { refusals, remedies = [] } = judgeHostChange(factsOf(carried(3), { login: { failure } }));
    expect(refusals).toEqual([expect.stringContaining('ops@192.0.2.9')]);
    return remedies.some((remedy) => remedy.kind === 'trustHostKey');
  };
  expect([failing('hostKeyUnknown'), failing('hostKeyChanged')]).toEqual([true, false]);
});

it("editing a host's login or address restarts no node while a disaster recovery is unfinished", () => {
  const beginnings = [{ kind: 'recover', hasServed: false, beganAtUnixMs: 1 }];
  const order = { command: { kind: 'recover' }, generation: { number: 2, startedAtUnixMs: 1 }, fenced: [] };
  const cluster = {
    ...carried(3).cluster,
    lifecycle: 'incomplete',
    beginnings,
    order,
  } as unknown as HostedCluster['cluster'];
  const status = { ...carried(3).status, cluster };
  expect(judgeHostChange(factsOf(carried(3, { cluster, status })))).toMatchObject({
    refusals: [],
    restartsNodes: false,
  });
});

it('editing a host of a cluster that needs an upgrade defers updating the cluster, and restarts no node', () => {
  const upgrade = upgradeNeedFor('orders', '0.6.0-abc', null);
  const cluster = carried(2, { status: { ...carried(2).status, upgrade } });
  expect(pendingClusterUpdate(factsOf(cluster), cluster)?.waits).toBe(true);
  expect(judgeHostChange(factsOf(cluster))).toMatchObject({
    refusals: [],
    warnings: expect.arrayContaining([expect.stringContaining(`orders cannot be updated yet. ${upgrade.message}`)]),
    risks: [],
    restartsNodes: false,
  });
});

it("editing a host's address warns of stopped nodes and of the new client address, but editing only its SSH login does not", () => {
  const status = clusterStatusOf(
    observedExample({ voters: 3, change: { 3: { service: { state: 'stopped' }, sample: false } } }),
  );
  const cluster = carried(3, { status, stopped: new Set([2, 3].map(nodeIdOf)) });
  expect(judgeHostChange(factsOf(cluster)).warnings).toEqual([
    expect.stringMatching(/node-3 of orders was stopped.*Start it first/),
    expect.stringContaining('that use 192.0.2.1 need the new address'),
  ]);
  expect(judgeHostChange(factsOf(cluster, { moves: false })).warnings).toEqual([]);
});

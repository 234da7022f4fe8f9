/** Plants markers in keys, values, secrets and commands, and searches all that a viewer receives from a real cluster. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createRouterClient } from '@orpc/server';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { fromJsonDiffs } from '../../../electron/contract/basics/json-diff.ts';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { contract } from '../../../electron/contract/contract.ts';
import type { FleetSnapshot } from '../../../electron/contract/fleet.ts';
import type { AccessChange } from '../../../electron/contract/keys/users.ts';
import type { Role } from '../../../electron/contract/model/person.ts';
import { type CallName, roleForCall } from '../../../electron/contract/roles.ts';
import { accepting } from '../../fixtures/engine/changes.ts';
import { type Client, ended, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { until } from '../../fixtures/until.ts';
import { DrilledCluster, drillOf } from './drilled-cluster.ts';

const NOW = { asKnownBy: null, revision: null };

const cluster = new DrilledCluster();
beforeAll(() => cluster.begin(1), 240_000);
afterAll(() => cluster.close(), 60_000);

const as = (role: Role): Client =>
  createRouterClient(cluster.under.engine.router, { context: { person: () => ({ name: `the-${role}`, role }) } });
const markersIn = (answers: unknown) => [...new Set(JSON.stringify(answers)?.match(/zq[a-z]+/gi))].toSorted();

async function plantInKeys(clusterId: string): Promise<void> {
  const admin = as('admin');
  const put = { clusterId, key: '/zqput/a', value: btoa('zqvalue'), seenRevision: 0, why: 'zqwhy' };
  await admin.keys.put(put);
  await expect(admin.keys.put(put)).rejects.toMatchObject({ data: { kind: 'changedSince' } });
  await as('operator').keys.export({ clusterId, ...NOW, prefix: '/zqput/', from: null });
  const permission = { right: 'read', scope: { kind: 'prefix', key: '/zqrole/' } } as const;
  const role: AccessChange = { kind: 'roleAdd', role: 'app', permissions: [permission] };
  await runChange(admin, { kind: 'usersChange', clusterId, change: role });
  const user: AccessChange = { kind: 'userAdd', user: 'ann', hasPassword: true, roles: [] };
  await runChange(admin, { kind: 'usersChange', clusterId, change: user, password: 'zqpassword' });
}

async function plantInAlerts(clusterId: string): Promise<void> {
  const server = createServer((_, response) => response.writeHead(500).end('zqanswer'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/zqurl`;
  const add = { kind: 'add', receiver: { kind: 'webhook', url, token: 'zqtoken' } } as const;
  const silence = { kind: 'silence', forMs: 600_000, hostId: null } as const;
  for (const [role, change] of [
    ['admin', add],
    ['operator', silence],
  ] as const) {
    const request = { kind: 'alertSettings' as const, clusterId, changes: [change] };
    await succeeded(as(role), (await runChange(as(role), request, accepting())).operationId);
  }
  await as('admin').alerts.test({ clusterId, receiver: null });
}

/** Returns the operation of a drill whose second command fails. */
async function plantInDrill(whileRunning: (operationId: string) => Promise<void>): Promise<string> {
  const steps = [
    'run: echo zqrun, undo: echo zqundo, on: leader, for: 1 min',
    'wait: 3 s',
    'run: "echo zqfailing >&2; false", undo: echo zqundo, on: leader, for: 1 min',
  ];
  const order = await cluster.orderOf(drillOf(steps, 'probes: [{name: shop, run: echo zqprobe}]'));
  await until('a healthy cluster', async () => (await cluster.client.drills.check(order)).refusals.length === 0);
  const { operationId } = await as('admin').drills.run({ ...order, allowCommands: true });
  await until('the fault', async () => (await cluster.heldFaults()).includes('active'), 60_000);
  await whileRunning(operationId);
  await ended(cluster.client, operationId);
  return operationId;
}

/** A stream gives its first value. */
async function answerOf(client: Client, name: string, input: unknown): Promise<unknown> {
  const call = name.split('.').reduce((group, part) => Reflect.get(group, part) as object, client as object);
  const answer = await (call as (input: unknown) => Promise<object | undefined | null>)(input);
  if (!answer || !(Symbol.asyncIterator in answer)) return answer;
  for await (const value of answer as AsyncIterable<unknown>) return value;
  return null;
}

/** The answers of every call that a viewer may make. One that is missing here is made without input. */
async function answersTo(role: Role, operationId: string, fromUnixMs: number) {
  const { clusterId, nodes } = await cluster.view();
  const period = { clusterId, fromUnixMs, toUnixMs: Date.now() };
  const keys = [`${clusterId}/writesPerSecond`];
  const each = (names: string, input: object) => names.split(' ').map((name) => [name, input] as const);
  const inputs = new Map<string, object>([
    ...each('changes.offers clusters.shared restores.lastRehearsals drills.reports', { clusterId }),
    ...each('history.marks clients.traffic', { clusterId }),
    ...each('drills.live drills.report drills.page operations.get operations.watch', { operationId }),
    ...each('audit.list events.watch', { clusterId, limit: 500 }),
    ...each('health.get health.busiest', { hostId: nodes[0]?.hostId }),
    ...each('history.faults history.export causes.explain incidents.activity', period),
    ...each('history.query history.live', { ...period, keys, windowMs: 60_000 }),
    ...each('causes.postMortem incidents.markRead', { incidentId: 1, upToIncidentId: 1 }),
  ]);
  const names = Object.entries(contract)
    .flatMap(([group, calls]) => Object.keys(calls).map((call) => `${group}.${call}` as CallName))
    .filter((name) => roleForCall(name) === 'viewer');
  const answers = names.map(async (name) => {
    const answer = await answerOf(as(role), name, inputs.get(name)).catch(({ data }: { data: unknown }) => ({
      refusal: data ?? 'without a failure',
    }));
    return [name, answer] as const;
  });
  return Object.fromEntries(await Promise.all(answers));
}

async function fleetSeenByViewer(signal: AbortSignal): Promise<FleetSnapshot[]> {
  const changes = await as('viewer').fleet.changes(undefined, { signal });
  const seen: FleetSnapshot[] = [];
  for await (const fleet of fromJsonDiffs<FleetSnapshot>(changes)) seen.push(fleet);
  return seen;
}

const leaksIn = (answers: object) =>
  Object.entries(answers).flatMap(
    ([name, answer]) =>
      JSON.stringify(answer)
        ?.match(/.{0,60}zq[a-z]+/gi)
        ?.map((at) => `${name}: ${at}`) ?? [],
  );

it('a console user with the viewer role is sent no key, value, secret or command, but sees the author of each change', {
  timeout: 240_000,
}, async () => {
  const fromUnixMs = Date.now() - 10_000;
  const { clusterId } = await cluster.view();
  const watching = new AbortController();
  const watched = fleetSeenByViewer(watching.signal);
  await plantInKeys(clusterId);
  await plantInAlerts(clusterId);
  await as('operator').incidents.addNote({ clusterId, atUnixMs: Date.now(), text: 'tried password=zqnote' });
  const operationId = await plantInDrill(async (running) => {
    expect.soft(leaksIn(await answersTo('viewer', running, fromUnixMs))).toEqual([]);
  });

  const ofViewer = await answersTo('viewer', operationId, fromUnixMs);
  expect.soft(leaksIn(ofViewer)).toEqual([]);
  expect(Object.entries(ofViewer).filter(([, answer]) => Object.hasOwn(answer ?? {}, 'refusal'))).toEqual([]);
  watching.abort();
  expect(leaksIn({ 'fleet.changes': await watched })).toEqual([]);
  expect((await watched).at(-1)?.operations.map(({ kind }) => kind)).toContain('drillRun');
  const { prefixes } = await as('viewer').clients.traffic({ clusterId });
  expect(new Set(prefixes.flatMap(({ prefix }) => prefix?.replace(/\d+/, 'N') || []))).toEqual(new Set(['[key N]']));
  const planted = ['zqfailing', 'zqnote', 'zqprobe', 'zqput', 'zqrole', 'zqrun', 'zqundo', 'zqwhy'];
  expect(markersIn(await answersTo('admin', operationId, fromUnixMs))).toEqual(planted);
  const search = (role: Role) => as(role).audit.list({ limit: 10, search: 'zqput' });
  expect([(await search('viewer')).length, (await search('operator')).length]).toEqual([0, 3]);

  const byOperator = await as('viewer').audit.list({ limit: 10, who: 'the-operator' });
  expect(byOperator.map(({ title }) => title)).toEqual([expect.stringContaining('Silence'), 'Export keys']);
  expect(ofViewer).toMatchObject({
    'drills.report': { who: 'the-admin', verdict: 'notInjected' },
    'incidents.activity': { notes: [{ who: 'the-operator' }] },
    'clusters.shared': { record: { who: 'the-operator' } },
  });
  const { versions } = await as('operator').keys.versions({ clusterId, ...NOW, key: '/zqput/a', limit: 1 });
  expect(versions[0]).toMatchObject({ stamp: { author: { operator: 'the-admin' } } });
});

import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createORPCClient } from '@orpc/client';
import { RPCLink } from '@orpc/client/websocket';
import { type AnyProcedure, call, Procedure } from '@orpc/server';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { faultKinds } from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { flagsAccepting } from '../../../electron/cli/running/risks.ts';
import { changeRequestSchema } from '../../../electron/contract/change-kinds.ts';
import { riskKinds } from '../../../electron/contract/changes/risks.ts';
import { contract } from '../../../electron/contract/contract.ts';
import type { Failure } from '../../../electron/contract/model/model.ts';
import type { Person, Role } from '../../../electron/contract/model/person.ts';
import { type CallName, roleForCall, roleForChange } from '../../../electron/contract/roles.ts';
import { roleToStop } from '../../../electron/contract/state/operations.ts';
import type { Engine } from '../../../electron/engine/engine.ts';
import { connectToEngine, type EngineClient } from '../../../electron/serve/engine-socket.ts';
import { relayToEngine } from '../../../electron/serve/relay.ts';
import { openEngineSocket } from '../../../electron/serve/socket-server.ts';
import { expectedCallRoles, expectedChangeRoles } from './expected-roles.ts';
import { personWith, startIdleEngine } from './idle-engine.ts';

const wordsIn = (text: string) => text.trim().split(/\s+/);

/** What nobody, a viewer, an operator and an admin get. */
const outcomes: Record<Role, string[]> = {
  viewer: ['notSignedIn', 'let in', 'let in', 'let in'],
  operator: ['notSignedIn', 'roleNeeded operator', 'let in', 'let in'],
  admin: ['notSignedIn', 'roleNeeded admin', 'roleNeeded admin', 'let in'],
};

/** Passes all the middleware of the engine's own router, but runs no handler. */
function outcomesOf({ router }: Engine, name: string, input: unknown): Promise<string[]> {
  const path = name.split('.');
  const real = path.reduce((group, part) => Reflect.get(group, part) as object, router as object) as AnyProcedure;
  const { inputSchema: _input, outputSchema: _output, ...rest } = real['~orpc'];
  const harmless = new Procedure({ ...rest, handler() {} });
  return Promise.all(
    [null, personWith('viewer'), personWith('operator'), personWith('admin')].map((person) =>
      call(harmless, input, { path, context: { person: () => person } }).then(
        () => 'let in',
        ({ data }: { data: Failure }) => [data.kind, data.neededRole ?? []].flat().join(' '),
      ),
    ),
  );
}

async function expectRoleOfChange(engine: Engine, request: object, role: Role) {
  expect(await outcomesOf(engine, 'changes.preview', request), JSON.stringify(request)).toEqual(outcomes[role]);
  expect(await outcomesOf(engine, 'changes.run', { request }), JSON.stringify(request)).toEqual(outcomes[role]);
}

it('the management API allows each call for exactly the user roles that may make it', async () => {
  const { engine } = await startIdleEngine();
  const expected = (Object.entries(expectedCallRoles) as [Role, string][]).flatMap(([role, lines]) =>
    lines
      .trim()
      .split('\n')
      .map(wordsIn)
      .flatMap(([group, ...calls]) => calls.map((one) => [`${group}.${one}` as CallName, role] as const)),
  );
  const all = Object.entries(contract).flatMap(([group, calls]) => Object.keys(calls).map((one) => `${group}.${one}`));
  expect(['changes.preview', 'changes.run', ...expected.map(([name]) => name)].toSorted()).toEqual(all.toSorted());
  for (const [name, role] of expected) {
    expect(await outcomesOf(engine, name, {}), name).toEqual(outcomes[role]);
    expect(roleForCall(name), name).toBe(role);
  }
});

it('the management API allows each kind of cluster operation for exactly the user roles that may run it', async () => {
  const { engine } = await startIdleEngine();
  const expected = new Map<string, Role>([
    ...faultKinds.map((kind) => [kind, 'operator'] as const),
    ...(Object.entries(expectedChangeRoles) as [Role, string][]).flatMap(([role, kinds]) =>
      wordsIn(kinds).map((kind) => [kind, role] as const),
    ),
  ]);
  const kinds = changeRequestSchema.options.map(({ shape }) => shape.kind.value);
  expect([...expected.keys()].toSorted()).toEqual(kinds.toSorted());
  for (const [kind, role] of expected) await expectRoleOfChange(engine, { kind }, role);
  for (const kind of ['unknown', 'constructor', undefined]) await expectRoleOfChange(engine, { kind }, 'admin');
});

it('the management API requires the admin role for requests with a shell command, a file path or a safety override', async () => {
  const { engine } = await startIdleEngine();
  const silence = { kind: 'silence' };
  for (const [request, role] of [
    [{ kind: 'hostReboot', command: null, allowsDegraded: false }, 'operator'],
    [{ kind: 'hostReboot', command: 'id' }, 'admin'],
    [{ kind: 'hostReboot', allowsDegraded: true }, 'admin'],
    [{ kind: 'maintenanceExit', isForced: true }, 'admin'],
    [{ kind: 'alertSettings', changes: [silence] }, 'operator'],
    [{ kind: 'alertSettings', changes: [silence, { kind: 'remove' }] }, 'admin'],
  ] as const) {
    await expectRoleOfChange(engine, request, role);
    expect(roleForChange(request as never)).toBe(role);
  }
  for (const input of [{ allowCommands: true }, { folder: '/etc' }])
    expect(await outcomesOf(engine, 'drills.run', input)).toEqual(outcomes.admin);
  expect([roleToStop('drillRun'), roleToStop('clusterRestore')]).toEqual(['operator', 'admin']);
});

it("a user with the operator role can accept only those risks of an operation that the CLI's --yes accepts without a further option", async () => {
  const { engine } = await startIdleEngine();
  for (const kind of riskKinds) {
    const input = { request: { kind: 'nodeRestart' }, accepted: { risks: [{ kind: 'interruption' }, { kind }] } };
    const needsOption = flagsAccepting([{ kind, text: '' }]).length > 0;
    expect(await outcomesOf(engine, 'changes.run', input), kind).toEqual(outcomes[needsOption ? 'admin' : 'operator']);
  }
});

it('a user with the operator role cannot save or run a fault drill that changes members, runs commands or probes URLs', async () => {
  const { as } = await startIdleEngine();
  const file = (rest: string) => ({ text: `name: mine\nsteps:\n  - ${rest}\n`, source: 'mine.yaml', replace: true });
  await as('operator').drills.save(file('isolate: leader\n    for: 5 s'));
  for (const rest of [
    'remove: follower',
    'add: db4',
    'replace: follower',
    'run: id\n    undo: id\n    on: leader\n    for: 5 s',
    'wait: 1 s\nprobes:\n  - name: shop\n    run: id',
    'wait: 1 s\nprobes:\n  - name: shop\n    http: http://shop.invalid/',
  ]) {
    const refusal = { data: { kind: 'roleNeeded', neededRole: 'admin' } };
    const order = { ...file(rest), seed: 1, clusterId: 'c-00000001', mayStopWrites: true, confirmName: 'orders' };
    await expect(as('operator').drills.save(file(rest)), rest).rejects.toMatchObject(refusal);
    await expect(as('operator').drills.run(order), rest).rejects.toMatchObject(refusal);
    await as('admin').drills.save(file(rest));
  }
});

it('a user with the operator role cannot replace or delete a fault drill that only an admin can save', async () => {
  const { as } = await startIdleEngine();
  const file = (step: string) => ({ text: `name: ours\nsteps:\n  - ${step}\n`, source: 'ours.yaml', replace: true });
  await as('admin').drills.save(file('replace: follower'));
  const refusal = { data: { kind: 'roleNeeded', neededRole: 'admin' } };
  await expect(as('operator').drills.save(file('wait: 1 s'))).rejects.toMatchObject(refusal);
  await expect(as('operator').drills.delete({ name: 'ours' })).rejects.toMatchObject(refusal);
  await as('admin').drills.save(file('wait: 1 s'));
  await as('operator').drills.delete({ name: 'ours' });
});

it("an open stream of the management API ends with an error when its user's role is lowered", async () => {
  const { clientOf } = await startIdleEngine();
  let person = personWith('admin');
  const prompts = await clientOf(() => person).prompts.watch();
  expect((await prompts.next()).value).toEqual([]);
  person = personWith('operator');
  await expect(prompts.next()).rejects.toMatchObject({ data: { kind: 'roleNeeded' } });

  // It has not been filtered so far.
  const fleet = await clientOf(() => person).fleet.changes();
  await fleet.next();
  person = personWith('viewer');
  await expect(fleet.next()).rejects.toMatchObject({ data: { kind: 'roleNeeded' } });
});

it("a browser user who is relayed to the management process's unix socket keeps their own role, while a direct local client is an admin", async () => {
  const { engine, stateDir } = await startIdleEngine();
  onTestFinished((await openEngineSocket(engine, stateDir)).close);
  const guest = await connectToEngine(stateDir);
  expect(await guest?.client.console.me()).toMatchObject({ role: 'admin', isOwner: true });

  let person: Person = personWith('operator');
  const server = new WebSocketServer({ port: 0, host: '127.0.0.1' });
  onTestFinished(() => server.close());
  server.on('connection', (socket) => relayToEngine(socket, stateDir, () => person));
  await once(server, 'listening');
  const socket = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const browser: EngineClient = createORPCClient(new RPCLink({ websocket: socket as unknown as globalThis.WebSocket }));
  expect(await browser.console.me()).toEqual(person);
  await expect(browser.hosts.listConfigured()).rejects.toMatchObject({ data: { neededRole: 'admin' } });
  person = personWith('viewer');
  await expect(browser.drills.list()).rejects.toBeInstanceOf(Error);
  expect(socket.readyState).toBe(WebSocket.CLOSED);
});

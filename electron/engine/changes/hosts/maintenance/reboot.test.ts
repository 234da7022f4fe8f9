/** The hosts here are objects. No test may pass a host of `synod lab up` to a real reboot: it is this computer. */
import { once } from 'node:events';
import { createRouterClient } from '@orpc/server';
import { expect, test } from 'vitest';
import type { MachineIdentity } from '../../../state/computer/identity.ts';
import { asPerson } from '../../../state/computer/person.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { operationHandlers } from '../../../state/routes.ts';
import { sha256 } from '../../install/host/inspect-host.ts';
import { fleetContext } from '../../runner/fleet-under-test.ts';
import { beginChange } from '../../runner/runner.ts';
import { type RebootTarget, type RebootDeps, rebootChange } from './reboot.ts';

const own = { bootId: 'own-boot', machineId: 'own-machine', hostname: 'laptop' };

const idOf = (name: string) => `h-0000000${name}`;

function fleet(second: Partial<MachineIdentity> & { isOfLab?: boolean; isInMaintenance?: boolean } = {}) {
  const state = {
    did: [] as string[],
    fails: (_act: string): boolean => false,
    nowMs: 0,
    boots: true,
  };
  const hostNamed = (name: string): RebootTarget => {
    const seen = {
      bootId: name,
      machineId: name,
      hostname: name,
      isOfLab: false,
      isInMaintenance: false,
      ...(name === 'b' && second),
    };
    const act = async (verb: string) => {
      if (state.fails(`${verb} ${name}`)) throw new Error(`${verb} failed`);
      state.did.push(`${verb} ${name}`);
      return true;
    };
    return {
      ...seen,
      hostId: idOf(name),
      name,
      remarks: async () => [],
      identify: async () => ({ ...seen }),
      check: async () => {
        if (state.fails(`check ${name}`)) throw new Error('check failed');
      },
      locks: async () => ({ take: () => act('take'), release: () => act('release') }),
      run: async () => void (await act('run')),
      reboot: async () => {
        await act('reboot');
        if (state.boots) seen.bootId = `${seen.bootId}+`;
      },
      startNodes: async () => {},
    };
  };
  const hosts = { a: hostNamed('a'), b: hostNamed('b'), c: hostNamed('c') };
  const deps: RebootDeps = {
    ...fleetContext(),
    hostOf: (hostId) => hosts[hostId.at(-1) as keyof typeof hosts],
    ownIdentity: () => own,
    clock: () => state.nowMs,
    pause: async () => void (state.nowMs += 1000),
  };
  const reboot = async (names = ['a', 'b', 'c']) => {
    const hostIds = names.map(idOf);
    const order = { hostIds, command: 'upgrade', forMs: 60_000, waitMs: 60_000, allowsDegraded: false, why: null };
    const { operationId } = await beginChange(deps, rebootChange, { order, why: order.why });
    const { failure, steps } = await deps.operations.settled(operationId);
    if (failure !== null) throw new FailureError(failure);
    return steps.map(({ host, step }) => `${host}: ${step}`);
  };
  return { state, reboot, store: deps.store, deps };
}

const whole = (...names: string[]) =>
  names.flatMap((name) => ['take', 'run', 'take', 'reboot', 'release'].map((verb) => `${verb} ${name}`));

test('a rolling reboot takes hosts one by one, the one in maintenance first, and the next request reboots all of them again', async () => {
  const { state, reboot } = fleet({ isInMaintenance: true });
  await reboot();
  await reboot();
  expect(state.did).toEqual(whole('b', 'a', 'c', 'b', 'a', 'c'));
});

test.each([
  [{ isOfLab: true }, 'ownComputer'],
  [{ bootId: own.bootId }, 'ownComputer'],
  [{ machineId: own.machineId, hostname: own.hostname }, 'ownComputer'],
  [{ bootId: null }, 'badFacts'],
])('a rolling reboot is refused before it touches any host if one has %j', async (second, kind) => {
  const { state, reboot } = fleet(second);
  await expect(reboot()).rejects.toMatchObject({ failure: { kind } });
  expect(state.did).toEqual([]);
});

test.each(['take b', 'run b', 'reboot b', 'release b'])(
  'a rolling reboot of hosts stops when the step "%s" fails, and resumes without repeating a step',
  async (failing) => {
    const { state, reboot } = fleet();
    state.fails = (act) => act === failing;
    await expect(reboot()).rejects.toMatchObject({ failure: { nextStep: expect.stringContaining('with b and c') } });
    expect(state.did).not.toContain('take c');
    state.fails = () => false;
    await reboot();
    const changes = (acts: string[]) => acts.filter((act) => !act.startsWith('take'));
    expect(changes(state.did)).toEqual(changes(whole('a', 'b', 'c')));
  },
);

test("a rolling reboot keeps the cluster's maintenance lock if the rebooted host does not come back", async () => {
  const { state, reboot } = fleet();
  state.boots = false;
  await expect(reboot()).rejects.toMatchObject({ failure: { kind: 'notBooted' } });
  expect(state.did.at(-1)).toBe('reboot a');
});

test('a rolling reboot checks all hosts first, and reboots each of them once', async () => {
  const rows = (host: string) =>
    ['Enter maintenance', 'Run the command', 'Reboot', 'Catch up'].map((step) => `${host}: ${step}`);
  expect(await fleet().reboot(['a', 'b', 'a'])).toEqual(['a: Check', 'b: Check', ...rows('a'), ...rows('b')]);
});

test('a rolling reboot resumes once from the progress that release 0.3.0 stored, and the next one covers all hosts', async () => {
  const { state, reboot, store } = fleet();
  const key = sha256(JSON.stringify([['a', 'b', 'c'].map(idOf), 'upgrade']));
  store.putDocument('reboot', key, { atUnixMs: state.nowMs, progress: { [idOf('a')]: { bootId: 'a', isDone: true } } });
  await reboot();
  await reboot();
  expect(state.did).toEqual(whole('b', 'c', 'a', 'b', 'c'));
});

test('a rolling reboot that is repeated a day after a failed run skips no host', async () => {
  const { state, reboot } = fleet();
  state.fails = (act) => act === 'take b';
  await expect(reboot()).rejects.toThrow('take failed');
  state.fails = () => false;
  state.nowMs += 86_400_000;
  await reboot();
  expect(state.did).toEqual(whole('a', 'a', 'b', 'c'));
});

test('a second reboot of a host is refused while the first runs', async () => {
  const { reboot } = fleet();
  expect(await Promise.allSettled([reboot(['a', 'b']), reboot(['b']), reboot(['c'])])).toMatchObject([
    { status: 'fulfilled' },
    { reason: { failure: { kind: 'busy' } } },
    { status: 'fulfilled' },
  ]);
});

test('a resumed rolling reboot checks its host again', async () => {
  const { state, reboot } = fleet();
  state.fails = (act) => act === 'reboot a';
  await expect(reboot()).rejects.toThrow('reboot failed');
  state.fails = (act) => act === 'check a';
  await expect(reboot()).rejects.toThrow('check failed');
  expect(state.did).not.toContain('reboot a');
});

test.each([
  [null, 'stopped'],
  ['upgrade', 'roleNeeded'],
])('the operator role cancelling a host reboot with the command %j gets: %s', async (command, expected) => {
  const { state, deps } = fleet();
  state.boots = false;
  const pause = (signal: AbortSignal) => once(signal, 'abort').then(() => signal.throwIfAborted());
  const order = { hostIds: [idOf('a')], command, forMs: 60_000, waitMs: 60_000, allowsDegraded: false };
  const { operationId } = await beginChange({ ...deps, pause }, rebootChange, { order });
  await expect.poll(() => state.did).toContain('reboot a');
  const { stop } = createRouterClient(operationHandlers(deps.operations, deps.audit, deps.store));
  const result = await asPerson({ name: 'olga', role: 'operator' }, () => stop({ operationId })).then(
    () => 'stopped',
    (error: unknown) => failureOf(error).kind,
  );
  expect(result).toBe(expected);
});

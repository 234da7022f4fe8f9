/** The hosts here are objects. No test may pass a host of `synod lab up` to a real reboot: it is this computer. */
import { expect, test } from 'vitest';
import type { Identity } from '../computer/identity.ts';
import { type Progress, type RebootHost, rebootInTurn } from './reboot.ts';

const own = { bootId: 'own-boot', machineId: 'own-machine', hostname: 'laptop' };

function fleet(second: Partial<Identity> & { isOfLab?: boolean; isInMaintenance?: boolean } = {}) {
  const state = {
    did: [] as string[],
    fails: (_act: string): boolean => false,
    progress: {} as Progress,
    nowMs: 0,
    boots: true,
  };
  const hosts = ['a', 'b', 'c'].map((name): RebootHost => {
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
      hostId: name,
      name,
      identify: async () => ({ ...seen }),
      check: async () => {},
      turns: async () => ({ take: () => act('take'), release: () => act('release') }),
      run: async () => void (await act('run')),
      reboot: async () => {
        await act('reboot');
        if (state.boots) seen.bootId = `${seen.bootId}+`;
      },
      startNodes: async () => {},
    };
  });
  const progress = { read: () => state.progress, write: (next: Progress) => void (state.progress = next) };
  const reboot = () =>
    rebootInTurn(
      { hosts, own, progress, clock: () => state.nowMs, pause: async () => void (state.nowMs += 1000) },
      { command: 'upgrade', forMs: 60_000, waitMs: 60_000, allowsDegraded: false },
      { signal: new AbortController().signal, announce: () => {}, step: (_, action) => action({ progress: () => {} }) },
    );
  return { state, reboot };
}

const whole = (...names: string[]) =>
  names.flatMap((name) => ['take', 'run', 'take', 'reboot', 'release'].map((verb) => `${verb} ${name}`));

test('one host after another, the one in maintenance first, and all of them again the next time', async () => {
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
])('a host with %j is refused before anything is done on any host', async (second, kind) => {
  const { state, reboot } = fleet(second);
  await expect(reboot()).rejects.toMatchObject({ failure: { kind } });
  expect(state.did).toEqual([]);
});

test.each(['take b', 'run b', 'reboot b', 'release b'])(
  'it stops when "%s" fails, and continues without doing anything twice',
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

test('a host that does not boot keeps the turn', async () => {
  const { state, reboot } = fleet();
  state.boots = false;
  await expect(reboot()).rejects.toMatchObject({ failure: { kind: 'notBooted' } });
  expect(state.did.at(-1)).toBe('reboot a');
});

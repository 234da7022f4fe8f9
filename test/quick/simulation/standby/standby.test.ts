import { expect, it, describe } from 'vitest';
import { AFTER_PROMOTION, freezeMemberId } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { STANDBY_CONTROLS } from '../../../simulation/standby/controls.ts';
import { simulateStandby } from '../../../simulation/standby/simulate-standby.ts';
import { StandbyWorld } from '../../../simulation/standby/world.ts';
import { outcomesOf, seenIn } from '../../../simulation/stories.ts';

it('a simulated standby follows and is promoted safely despite faults', { timeout: 120_000 }, async () => {
  const outcomes = await outcomesOf(simulateStandby, { firstSeed: 1, seeds: 60 });
  expect(outcomes.at(-1)?.violation).toBeNull();
  expect(Object.keys(seenIn(outcomes))).toEqual(
    expect.arrayContaining([
      'planned promotion',
      'promotion with a loss',
      'order failed',
      'expiry after the promotion',
      'disarm',
      'fillUpAndFreeSpace',
      'writes after a thaw',
      'writes lost in a disaster',
    ]),
  );
});

it.each(Object.entries(STANDBY_CONTROLS))('finds a buggy standby that %s', { timeout: 120_000 }, async (_, control) => {
  const outcomes = await outcomesOf((seed) => simulateStandby(seed, control), { firstSeed: 1, seeds: 300 });
  expect(outcomes.at(-1)?.violation?.invariant).toBe(control.invariant);
});

describe("a standby cluster that has verified its copy of the primary's keys", () => {
  async function following() {
    const world = new StandbyWorld(1, {});
    const pass = (ms: number) => world.runUntil(world.time.nowMs + ms, () => undefined);
    world.elect();
    for (const key of ['base', 'lost']) world.etcd.write([[key, '']]);
    await pass(5000);
    expect(world.term?.leader.findings).toMatchObject({ stop: null, verifiedAtUnixMs: expect.any(Number) });
    return { world, pass };
  }

  it.for([null, 1000])('claims no lossless promotion if the primary was restored (bump: %s)', async (bumpIfLossy) => {
    const { world, pass } = await following();
    world.etcd.isUp = false;
    await pass(4000);
    world.etcd.history.pop();
    for (const key of ['other', 'later']) world.etcd.write([[key, '']]);
    world.etcd.restart();
    await pass(4000);
    expect(world.machine.revision).toBe(world.etcd.revision);
    const result = world.term?.leader.promote({ requestId: 'one', bumpIfLossy });
    await pass(5000);
    expect(await result).toMatchObject(bumpIfLossy ? { state: 'promoted', isComplete: false } : { state: 'failed' });
    expect(world.etcd.acceptsWrites).toBe(bumpIfLossy === null);
  });

  it('stops replicating when another standby is promoted in place of the primary', async () => {
    const { world, pass } = await following();
    world.etcd.setAlarm(freezeMemberId({ standby: 8, attempt: AFTER_PROMOTION }), true);
    await pass(8000);
    expect(world.machine.admin.standby?.stop).toBe('replaced');
  });
});

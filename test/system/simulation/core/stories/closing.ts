/** A console closes at random points. `SimulatedConsole.close` checks that nothing outlives its engine. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { Random } from '../../../../../cluster-node/shared/basics/random.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import { story } from '../../../../simulation/fleet/stories/story.ts';

const SEEDS = Number(process.env['SYNOD_CLOSING_SEEDS'] ?? 3);
const ROUNDS = 10;

const commands: readonly ((desk: Desk) => Promise<unknown>)[] = [
  async () => undefined,
  ({ calls, clusterId }) => calls.fleet.get({ follow: clusterId }),
  ({ calls }) => calls.audit.list({ limit: 10 }),
  (desk) => desk.plan(),
  (desk) => desk.apply(),
  (desk) => desk.restart(),
  (desk) => desk.rotate(),
  (desk) => desk.act('nodeStart', 2),
];

describe('an engine that closes leaves no background work running', () => {
  for (let seed = 1; seed <= SEEDS; seed++)
    story(`at the random moments of seed ${seed}`, async (ann, stage) => {
      const random = new Random(seed);
      // It follows what the other console changes.
      const bob = await stage.newConsole();
      await bob.adopt();
      for (let round = 0; round < ROUNDS; round++) {
        if (random.chance(0.3)) stage.powerOff(3);
        if (random.chance(0.3)) stage.slowDown(random.gap(3000));
        // A command may be refused, and has no answer if its console closes first.
        for (const desk of [ann, bob])
          random
            .pick(commands)(desk)
            .catch(() => undefined);
        const closings = [ann, bob].map(async (desk) => {
          await sleep(random.gap(random.pick([20, 300, 3000])));
          return desk.closeGracefully();
        });
        expect(await Promise.all(closings)).toEqual([[], []]);
        stage.powerOn(3);
        const waits = random.chance(0.5);
        await Promise.all([ann.reopen(1, { waits }), bob.reopen(1, { waits })]);
      }
    });
});

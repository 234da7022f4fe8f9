import { expect, test } from 'vitest';
import type { PromotionResult } from '../../../../cluster-node/shared/contract/services/standby.ts';
import { StandbyWorld } from '../../../simulation/standby/world.ts';

test.for([null, 1000])(
  "a standby's promotion fails if its primary's last write is too large for it (revision bump: %s)",
  async (bumpIfLossy) => {
    const world = new StandbyWorld(1, {});
    const { etcd } = world;
    const pass = (ms: number) => world.runUntil(world.time.nowMs + ms, () => undefined);
    async function promote(requestBytes: number) {
      let result: PromotionResult | undefined;
      const order = { requestId: `${requestBytes}`, bumpIfLossy, limits: { requestBytes, txnOps: 128 } };
      void world.term?.leader.promote(order).then((outcome) => (result = outcome));
      await pass(5000);
      return result;
    }
    world.elect();
    etcd.write([['a', 'small']]);
    await pass(5000);
    const setAlarm = etcd.setAlarm.bind(etcd);
    etcd.setAlarm = (id, isActive) => {
      if (!etcd.has('large')) etcd.write([['large', 'x'.repeat(200)]]);
      setAlarm(id, isActive);
    };
    expect(await promote(100)).toMatchObject({ state: 'failed', exceedsLimits: true });
    expect([etcd.acceptsWrites, world.machine.admin.isClosed]).toEqual([true, true]);
    expect(await promote(300)).toMatchObject({ state: 'promoted', isComplete: true });
  },
);

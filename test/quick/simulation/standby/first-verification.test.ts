import { expect, test } from 'vitest';
import { StandbyWorld } from '../../../simulation/standby/world.ts';

test('a new standby cluster is not reported as verified before it has copied the keys with which its primary signs auth tokens', async () => {
  let isRefused = true;
  const world = new StandbyWorld(1, {
    source: (source) => ({ synodFacts: () => (isRefused ? Promise.reject(new Error('busy')) : source.synodFacts()) }),
  });
  const verifiedAfter = async (ms: number) => {
    await world.runUntil(world.time.nowMs + ms, () => undefined);
    return world.term?.leader.findings.verifiedAtUnixMs;
  };
  world.elect();
  world.etcd.write([['a', 'b']]);
  expect(await verifiedAfter(10_000)).toBeNull();
  isRefused = false;
  expect(await verifiedAfter(10_000)).toEqual(expect.any(Number));
});

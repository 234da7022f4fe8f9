import { expect, test } from 'vitest';
import { WatchResponse } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { StandbyWorld } from '../../../simulation/standby/world.ts';

const TOO_LARGE = 3;

test('a standby cluster copies a revision that is so large that its primary cancels every watch', async () => {
  const world = new StandbyWorld(1, {
    source: (source) => ({
      async *watch(from) {
        for await (const response of source.watch(from)) {
          if (response.events.some(({ kv }) => kv?.modRevision === BigInt(TOO_LARGE)))
            return yield WatchResponse.create({ canceled: true });
          yield response;
        }
      },
      // The model ignores the bounds of a range.
      async range(request) {
        const { key = Buffer.of(), rangeEnd, keysOnly } = request;
        const isBelowEnd = (one: Uint8Array) => !rangeEnd || rangeEnd[0] === 0 || Buffer.compare(one, rangeEnd) < 0;
        const found = (await source.range(request))?.filter(
          (one) => Buffer.compare(one.key, key) >= 0 && isBelowEnd(one.key),
        );
        return found?.map((pair) => (keysOnly ? { ...pair, value: Buffer.of() } : pair)) ?? null;
      },
    }),
  });
  const { etcd, machine } = world;
  const pass = (ms: number) => world.runUntil(world.time.nowMs + ms, () => undefined);
  const keys = Array.from({ length: 2500 }, (_, at) => `${1e6 + at}`);
  world.elect();
  etcd.write(keys.map((key) => [key, 'old']));
  await pass(5000);
  etcd.write([...keys.slice(2, -1).map((key) => [key, null] as const), ['1000001', 'changed'], ['1001500-new', 'new']]);
  etcd.write([['later', '']]);
  await pass(20_000);
  const pairOf = (key: Uint8Array) => machine.keys.versions.pair(machine.keys.latest(key));
  const describe = ({ key, value, version, modRevision }: ReturnType<typeof pairOf>) =>
    [Buffer.from(key), Buffer.from(value), version, modRevision].join();
  const theirs = etcd.keysAt(etcd.revision);
  expect([machine.revision, machine.keyCount, world.term?.leader.failure]).toEqual([4, 5, null]);
  expect(theirs.map(({ key }) => describe(pairOf(key)))).toEqual(theirs.map(describe));
});

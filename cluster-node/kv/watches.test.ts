/** What catching up costs, and its rare cases. api/watch-service.test.ts holds the events to a model. */
import { describe, expect, test } from 'vitest';
import { keysOf, Node, prefix } from './watches-under-test.ts';

describe('resuming a watch', () => {
  test.each(['nothing', 'a snapshot', 'a compaction'])(
    'visits only the missed changes, for a slow reader after %s',
    async (after) => {
      const node = new Node();
      node.putEach(keysOf('a/still', 20_000));
      const missed = keysOf('a/busy', 500).reverse();
      const from = node.putEach(missed, 4000);
      if (after === 'a snapshot') await node.reload();
      if (after === 'a compaction') node.compact(from);
      const meter = node.meter();
      const client = node.watch('a', from, { stream: { room: 0 } });
      node.readSlowly(client.stream);
      expect(client.heard).toEqual(missed);
      expect(meter.visits).toBeLessThan(6000);
    },
  );

  test('visits few key versions for a small range, regardless of changes to other keys and of other waiting watchers', () => {
    const node = new Node();
    const names = keysOf('a', 2000);
    const from = node.putEach(names.map((name) => `${name}/task`));
    const [meter, stream] = [node.meter(), { room: 0 }];
    const clients = names.map((name) => node.watch(name, from, { stream }));
    expect(node.tasks).toEqual([]);
    node.readSlowly(stream);
    expect(clients.map(({ heard }) => heard)).toEqual(names.map((name) => [`${name}/task`]));
    expect(meter.visits).toBeLessThan(20 * names.length);
  });

  test('takes about one pass over the history for all watchers of large ranges together, whatever their start revisions', () => {
    const node = new Node();
    const keys = Array.from({ length: 20_000 }, (_, at) => `${at % 40}/${at}`);
    const from = node.putEach(keys);
    const clients = Array.from({ length: 40 }, (_, at) => node.watch(String(at), from + at * 120));
    const meter = node.meter();
    node.work();
    expect(clients.map(({ heard }) => heard.length)).toEqual(clients.map((_, at) => 500 - at * 3));
    expect(meter.visits).toBeGreaterThan(keys.length);
    expect(meter.visits).toBeLessThan(2.5 * keys.length);
  });
});

describe('a watcher', () => {
  test('that missed few events does not wait for one that missed many', () => {
    const node = new Node();
    const far = node.watch('a', node.putEach(keysOf('a', 2000), 1000));
    const near = node.watch('a', node.store.revision);
    node.work(3);
    expect([far, near].map((client) => node.watches.isUpToDate(client))).toEqual([false, true]);
  });

  test("is cancelled if its next revision is compacted while its stream's send buffer is full", () => {
    const node = new Node();
    const client = node.watch('a', node.putEach(keysOf('a', 600), 1000), { stream: { room: 1 } });
    node.work();
    const { length } = client.heard;
    expect(length).toBeGreaterThan(10);
    node.compact(601);
    node.readSlowly(client.stream);
    expect([client.lostAt, client.heard.length]).toEqual([601, length]);
  });

  test('is offered its events again after a delay if it cannot take them at once', () => {
    const node = new Node();
    const client = node.watch('a', node.putEach(keysOf('a', 5)), { isRefusing: true });
    expect(node.tasks.map(({ delayMs }) => delayMs)).toEqual([100]);
    client.isRefusing = false;
    node.work();
    expect(client.heard).toHaveLength(5);
  });

  test.each([0, 100])(
    'receives both events of a key that one transaction put and deleted, among %i other keys',
    async (others) => {
      const node = new Node();
      const from = node.change(keysOf('a', others)) + 1;
      const live = node.watch('a', from);
      const resumed = () => {
        const { heard } = node.watch('a', from);
        node.work();
        return heard;
      };
      node.change(['a/b/c'], { deleted: prefix('a/b') });
      for (const heard of [live.heard, resumed()]) expect(heard).toEqual(['a/b/c', '-a/b/c']);
      await node.reload();
      expect(resumed()).toEqual(['a/b/c', '-a/b/c']);
      node.compact(from);
      expect(resumed()).toEqual(['-a/b/c']);
      await node.reload();
      expect(resumed()).toEqual(['-a/b/c']);
    },
  );

  test('still gets the events for key versions that were moved in memory by defragmentation', async () => {
    const node = new Node();
    const keys = keysOf('a', 3000);
    node.change(keys, { bytes: 4000 });
    const from = node.change(keys);
    await node.reload();
    const before = node.store.latest(Buffer.from('a/101000'));
    node.compact(from);
    expect(node.store.latest(Buffer.from('a/101000'))).not.toBe(before);
    const client = node.watch('a', from);
    node.work();
    expect(client.heard).toEqual(keys);
  });

  test('receives its part of a huge revision, and is cancelled if that part is too large', () => {
    const node = new Node();
    const [large, small] = [node.watch('a', 2), node.watch('b', 2)];
    node.change([...keysOf('a', 250_001), ...keysOf('b', 300)]);
    node.change(['b/last']);
    node.work();
    expect([large.lostAt, small.heard]).toEqual([null, [...keysOf('b', 300), 'b/last']]);
  });

  test('with a future start revision does not count as up to date until that revision is the next to be written', () => {
    const node = new Node();
    const client = node.watch('a', 3);
    const wasUpToDate = ['a/2', 'a/3', 'a/4'].map((key) => {
      const before = node.watches.isUpToDate(client);
      node.change([key]);
      return before;
    });
    expect(wasUpToDate).toEqual([false, true, true]);
    expect(client.heard).toEqual(['a/3', 'a/4']);
  });
});

test('a lagging watcher catches up even if writers add more revisions between its turns than it normally reads in one', () => {
  const node = new Node();
  const keys = keysOf('a', 5000);
  const client = node.watch('a', node.putEach(keys.slice(0, 1000), 256));
  for (let at = 1000; at < keys.length; at += 500) {
    node.putEach(keys.slice(at, at + 500), 256);
    node.work(1);
  }
  expect(node.watches.isUpToDate(client)).toBe(true);
  expect(client.heard).toEqual(keys);
});

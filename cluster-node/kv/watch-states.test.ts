/** How a watcher moves between being in step, queued, paused and on a cursor, and how much one turn does. */
import { describe, expect, test } from 'vitest';
import { bytes, span, times } from './machine-under-test.ts';
import { type Client, keysOf, Node } from './watches-under-test.ts';

describe.for<[string, number, () => Partial<Client>]>([
  ['in step', 0, () => ({})],
  ['queued', 5, () => ({ stream: { room: 0 } })],
  ['paused', 5, () => ({ isRefusing: true })],
  ['on a cursor', 300, () => ({})],
])('a watcher that is %s', ([, missed, traits]) => {
  function begin() {
    const node = new Node();
    node.putEach(keysOf('a', missed));
    const [client, other] = [node.watch('a', 2, traits()), node.watch('a', 2, traits())];
    const finish = () => {
      node.change(['a/next']);
      for (const each of [client, other]) {
        each.isRefusing = false;
        each.stream.room = Infinity;
        node.watches.resume(each.stream);
      }
      node.work();
      node.change(['a/last']);
    };
    return { node, client, other, finish, all: [...keysOf('a', missed), 'a/next', 'a/last'] };
  }

  test.for([false, true])('gets every event once (snapshot loaded: %s)', async (isReplaced) => {
    const { node, client, finish, all } = begin();
    expect(node.watches.isUpToDate(client)).toBe(missed === 0);
    if (isReplaced) await node.reload();
    node.watches.onApplied();
    finish();
    expect([client.heard, client.timesCaughtUp, node.watches.isUpToDate(client)]).toEqual([
      all,
      Math.sign(missed),
      true,
    ]);
    node.watches.resume(client.stream);
    expect(node.tasks).toEqual([]);
  });

  test('gets no events after it is removed', () => {
    const { node, client, other, finish, all } = begin();
    times(2, () => node.watches.remove(client));
    finish();
    expect([client.heard, other.heard, node.watches.size, node.watches.isUpToDate(client)]).toEqual([
      [],
      all,
      1,
      false,
    ]);
  });

  test.for([false, true])('may remove itself while receiving events (and refuse them: %s)', (isRefusing) => {
    const { node, client, other, finish, all } = begin();
    let deliveries = 0;
    client.onTell = () => {
      client.isRefusing = isRefusing && deliveries === 0;
      deliveries++;
      node.watches.remove(client);
    };
    finish();
    expect([deliveries, client.timesCaughtUp, other.heard]).toEqual([1, 0, all]);
  });

  test.for([2, 3])('is cancelled only if a compaction at %i drops its next revision', (revision) => {
    const { node, client, finish, all } = begin();
    if (missed === 0) node.putEach(['b/1', 'b/2']);
    node.compact(revision);
    finish();
    expect([client.lostAt, client.heard, node.watches.size]).toEqual(
      missed > 0 && revision > 2 ? [3, [], 0] : [undefined, all, 2],
    );
  });
});

describe('key changes that are applied but not yet dispatched to watchers', () => {
  function putSilently({ store }: Node, keys: readonly string[]): void {
    for (const key of keys) {
      store.put({ key: bytes(key), value: bytes(''), lease: 0n });
      store.commit();
    }
  }

  test('reach a new watcher immediately, and a catching-up watcher exactly once', () => {
    const node = new Node();
    const behind = node.watch('a', node.putEach(keysOf('a', 300)));
    putSilently(node, ['a/x']);
    const added = node.watch('a', 301);
    putSilently(node, ['a/y']);
    node.work();
    node.change(['a/z']);
    for (const heard of [behind.heard.slice(300), added.heard.slice(1)]) expect(heard).toEqual(['a/x', 'a/y', 'a/z']);
  });

  test.for([false, true])('are never silently skipped when compacted (snapshot loaded: %s)', async (isReplaced) => {
    const node = new Node();
    const clients = [2, 3, 4, 5].map((from) => node.watch('a', from));
    putSilently(node, ['a/2', 'a/3']);
    node.compact(3);
    if (isReplaced) await node.reload();
    node.watches.onApplied();
    node.work();
    node.putEach(['a/4', 'a/5']);
    expect(clients.map(({ lostAt, heard }) => lostAt ?? heard.join())).toEqual([3, 'a/3,a/4,a/5', 'a/4,a/5', 'a/5']);
  });
});

test('a watcher can select one key, a range, or all keys from a given key on', () => {
  const node = new Node();
  const clients = ['', 'c', '\0'].map((end) => node.watch('', 2, { range: span('b', end) }));
  node.change(['a', 'b', 'bb', 'c']);
  expect(clients.map(({ heard }) => heard.join())).toEqual(['b', 'b,bb', 'b,bb,c']);
});

test('watchers that cannot take their events at the moment share one retry timer', () => {
  const node = new Node();
  const clients = times(2, () => node.watch('a', 2));
  for (const key of ['a/1', 'a/2']) {
    for (const client of clients) client.isRefusing = true;
    node.change([key]);
    expect(node.tasks.map(({ delayMs }) => delayMs)).toEqual([100]);
    for (const client of clients) client.isRefusing = false;
    node.work();
  }
  expect(clients.map(({ heard }) => heard.join())).toEqual(['a/1,a/2', 'a/1,a/2']);
});

test('watchers on a gRPC stream whose send buffer is full wait without a timer, and then catch up together', () => {
  const [node, stream] = [new Node(), { room: 0 }];
  node.stepMs = 0;
  const clients = times(3, () => node.watch('a', 2, { stream }));
  node.change(['a/1']);
  expect(node.tasks).toEqual([]);
  stream.room = Infinity;
  times(2, () => node.watches.resume(stream));
  expect(node.tasks).toHaveLength(1);
  node.work(1);
  expect(clients.map(({ crowds }) => crowds)).toEqual([[3], [3], [3]]);
});

test.for([
  { keys: 30, missedElsewhere: 0, isAtOnce: true },
  { keys: 100, missedElsewhere: 200, isAtOnce: false },
  { keys: 100, missedElsewhere: 300, isAtOnce: true },
  { keys: 1500, missedElsewhere: 7000, isAtOnce: true },
])(
  'a watcher catches up by scanning its keys only if that is much cheaper than scanning the missed revisions: %j',
  ({ keys, missedElsewhere, isAtOnce }) => {
    const node = new Node();
    node.change(keysOf('a', keys));
    const client = node.watch('a', node.putEach([...keysOf('b', missedElsewhere), 'a/new']));
    expect(node.watches.isUpToDate(client)).toBe(isAtOnce);
  },
);

describe('the time slice in which lagging watchers catch up on history', () => {
  /** The watcher has missed 100 changes, of which a step delivers one. */
  function farBehind(stepMs: number) {
    const node = Object.assign(new Node(), { stepMs });
    const client = node.watch('a', node.putEach(keysOf('a', 100), 64 * 1024));
    const turn = () => {
      node.work(1);
      return client.heard.splice(0).length;
    };
    return { node, turn };
  }

  test('lasts half a millisecond', () => {
    expect(times(2, farBehind(0.125).turn)).toEqual([4, 4]);
  });

  test('reads two old revisions for each newly written one, but for at most ten milliseconds', () => {
    const { node, turn } = farBehind(1);
    const read = [3, 0, 20, 0].map((written) => {
      node.putEach(keysOf('b', written));
      return turn();
    });
    expect(read).toEqual([6, 1, 10, 1]);
  });

  test.for([
    { perRevision: 1, revisions: 5000, turns: 3 },
    { perRevision: 1024, revisions: 8, turns: 4 },
    { perRevision: 3000, revisions: 2, turns: 2 },
  ])('reads at most 2,048 changes or one revision in a step: %j', ({ perRevision, revisions, turns }) => {
    const node = new Node();
    node.change(keysOf('a', 3000));
    times(revisions, () => node.change(keysOf('b', perRevision)));
    const client = node.watch('a', 3);
    node.work(turns - 1);
    expect(client.timesCaughtUp).toBe(0);
    node.work(1);
    expect(client.timesCaughtUp).toBe(1);
  });
});

test('other watchers still catch up after a compaction has removed the revisions that one lagging watcher needed', () => {
  const node = new Node();
  node.putEach(keysOf('a', 600));
  const [lost, kept] = [node.watch('a', 2), node.watch('a', 302)];
  node.compact(100);
  node.work();
  expect([lost.lostAt, kept.heard.length]).toEqual([100, 300]);
});

test('watchers of the same range get the same event list object, so that it is encoded once', () => {
  const node = new Node();
  const lists: unknown[] = [];
  times(2, () => node.watch('a', 2, { deliver: (changes) => lists.push(changes) > 0 }));
  node.change(['a/1']);
  expect([lists.length, new Set(lists).size]).toEqual([2, 1]);
});

/** The list of changes and reads at a time, against a real store behind its real API. */
import { describe, expect, it } from 'vitest';
import { BEGAN_UNIX_MS, keyHistory } from '../../../../test/fixtures/key-history.ts';
import {
  stampAuthorText,
  type KeyChangeListRequest,
  changedKeysText,
  describePutsAndDeletes,
} from '../../../contract/keys/change-list.ts';
import { parseTimeInput } from '../../../shared/times.ts';
import { failureOf } from '../../state/failures/failure.ts';

const source = { clusterId: 'c-aaaaaaaa', asKnownBy: null };
const any = { ...source, prefix: '', fromUnixMs: null, toUnixMs: null, by: '', onlyDeletions: false };
const second = (number: number) => BEGAN_UNIX_MS + number * 1000;

type Store = Awaited<ReturnType<typeof keyHistory>>;
const list = ({ kv }: Store, asked: Partial<KeyChangeListRequest> = {}) =>
  kv.changes({ ...any, upTo: null, limit: 50, ...asked });
const revisions = async (store: Store, asked: Partial<KeyChangeListRequest>) =>
  (await list(store, asked)).changes.map(({ revision }) => revision);

describe('the list of key changes', () => {
  it('has one entry for each revision, however many keys it changed', async () => {
    const store = await keyHistory();
    for (let at = 0; at < 9000; at++) store.put(`config/${at % 2 ? 'db' : 'dns'}/${at}`);
    store.as('cleaner').delPrefix('config/');
    store.put('motd');
    const lines = async (prefix: string) =>
      (await list(store, { prefix, limit: 2 })).changes.map((one) => [
        describePutsAndDeletes(one),
        changedKeysText(one),
        stampAuthorText(one.stamp),
      ]);
    expect(await lines('')).toEqual([
      ['put', 'motd', 'api at 10.0.0.7'],
      ['deleted 9,000 keys', 'config/d…', 'cleaner at 10.0.0.7'],
    ]);
    expect((await lines('config/db'))[0]).toEqual(['deleted 4,500 keys', 'config/db/…', 'cleaner at 10.0.0.7']);
  });

  it("cuts the common prefix of a revision's keys only at a UTF-8 character boundary", async () => {
    const store = await keyHistory();
    for (const key of ['x/ä', 'x/ö']) store.put(Buffer.from(key).toString('latin1'));
    store.delPrefix('x/');
    expect((await list(store)).changes.map(changedKeysText)).toEqual(['x/…', 'x/ö', 'x/ä']);
  });

  it('filters by period, author and kind, and pages without a gap', async () => {
    const store = await keyHistory();
    for (let at = 2; at <= 10_000; at++) {
      store.clock.unixMs = second(at);
      if (at === 4100) store.as('Ann').del('k');
      else store.as(at % 3000 === 0 ? 'Ann' : 'api').put('k');
    }
    expect(await revisions(store, { fromUnixMs: second(5903), toUnixMs: second(5906) })).toEqual([
      5906, 5905, 5904, 5903,
    ]);
    expect(await revisions(store, { by: 'Ann' })).toEqual([9000, 6000, 4100, 3000]);
    for (const part of ['ann', 'An', '10.0.0', 'at', 'nn', 'a.n', '('])
      expect(await revisions(store, { by: part })).toEqual([]);
    expect(await revisions(store, { onlyDeletions: true })).toEqual([4100]);
    const { next } = await list(store, { by: 'Ann', limit: 2 });
    expect(await list(store, { by: 'Ann', upTo: next })).toMatchObject({
      changes: [{ revision: 4100 }, { revision: 3000 }],
      next: null,
    });
  });

  it('warns that it omitted changes without a timestamp only if they may fall in the requested period', async () => {
    const store = await keyHistory({ isRecorded: false });
    store.put('old');
    store.node.recordChanges = true;
    for (const at of [1, 2]) {
      store.clock.unixMs = second(at);
      store.put('new');
    }
    expect((await list(store)).changes.map(({ stamp }) => stamp?.atUnixMs)).toEqual([second(2), second(1), undefined]);
    expect(await list(store, { by: 'api' })).toMatchObject({ changes: { length: 2 }, hasUnrecorded: true });
    expect(await list(store, { fromUnixMs: second(2) })).toMatchObject({
      changes: { length: 1 },
      hasUnrecorded: false,
    });
  });

  it('goes back only to the last compaction, both before and after the compacted revisions are physically removed', async () => {
    const store = await keyHistory();
    for (const key of ['a', 'b']) store.put(key);
    store.compact(store.del('a'));
    store.del('b');
    const expected = { changes: [{ prefix: 'b', deletes: 1 }], oldest: { revision: 5, isCompacted: true } };
    expect(await list(store, { prefix: 'b' })).toMatchObject(expected);
    while (store.node.machine.sweep(100));
    expect(await list(store, { prefix: 'b' })).toMatchObject(expected);
  });
});

it('the summary of key activity sums puts and deletes by time bucket, and names the largest deletion', async () => {
  const store = await keyHistory();
  for (const key of ['a/1', 'a/2', 'a/3', 'b']) store.put(key);
  store.clock.unixMs = second(25);
  store.delPrefix('a/');
  store.del('b');
  expect(await store.kv.activity({ ...any, bucketMs: 10_000 })).toMatchObject({
    buckets: [
      { atUnixMs: second(0), puts: 4, deletes: 0 },
      { atUnixMs: second(20), puts: 0, deletes: 4 },
    ],
    largest: { revision: 6, deletes: 3, prefix: 'a/' },
  });
});

describe('looking up the revision at a time', () => {
  const at = ({ kv }: Store, atUnixMs: number) =>
    kv.revisionAt({ ...source, atUnixMs }).then(({ revision }) => revision, failureOf);
  const putAt = (store: Store, number: number) => {
    store.clock.unixMs = second(number) + 400;
    return store.put('k');
  };

  it('fails before the retained history, and succeeds at the time that the error names', async () => {
    const store = await keyHistory();
    const [, kept] = [putAt(store, 10), putAt(store, 20), putAt(store, 30)];
    expect(await at(store, second(15))).toBe(2);
    store.compact(kept);
    const { message } = (await at(store, second(15))) as { message: string };
    const [, begin = ''] = /begins at (.*?)\. .* has been compacted/.exec(message) ?? [];
    expect(await at(store, parseTimeInput(begin, { nowUnixMs: Date.now() }) as number)).toBe(kept);
  });

  it('gives distinct errors for no timestamps, a time before them, a gap and the future', async () => {
    const store = await keyHistory({ isRecorded: false });
    const said = (words: string) => ({ kind: 'noSuchRevision', message: expect.stringContaining(words) as string });
    putAt(store, 0);
    expect(await at(store, second(5))).toMatchObject({
      ...said('has not recorded the time'),
      remedies: [{}, { kind: 'recordChanges' }],
    });
    for (const [number, isRecorded] of [
      [10, true],
      [20, false],
      [30, true],
    ] as const) {
      store.node.recordChanges = isRecorded;
      putAt(store, number);
    }
    expect(await at(store, second(5))).toMatchObject(said('The earliest timestamp that orders has recorded'));
    expect(await at(store, second(25))).toMatchObject(said('recorded no timestamps between'));
    expect(await at(store, Date.now() + 60_000)).toMatchObject(said('in the future'));
  });
});

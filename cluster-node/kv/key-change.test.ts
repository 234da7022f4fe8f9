import { expect, test } from 'vitest';
import { changesByKey, changesByRevision, endOfEventBatch } from './key-change.ts';
import { bytes, span, times } from './machine-under-test.ts';
import { KeyRangeIndex } from './range-index.ts';
import { MvccStore } from './store.ts';

/** With a key of one byte, four such changes fill a piece of 64 KiB exactly. */
const QUARTER = 16 * 1024 - 65;
const unlimited = { from: 2, upTo: Infinity, maxChanges: Infinity, maxVisits: Infinity };

/** Each text is one revision, and each of its characters a key. */
function write(revisions: readonly string[], valueBytes: number, store = new MvccStore()): MvccStore {
  for (const keys of revisions) {
    for (const key of keys) store.put({ key: bytes(key), value: Buffer.alloc(valueBytes), lease: 0n });
    store.commit();
  }
  return store;
}

test('scanning a key range for watch events finds the changes between two revisions, and gives up beyond its limit on changes or on versions visited', () => {
  const store = write(['a', 'ab', 'b', 'ac', 'a'], 0);
  const found = (limits: object) =>
    changesByKey(store, span('a', 'c'), { ...unlimited, from: 4, upTo: 5, ...limits })?.map(
      ({ key, revision }) => key + revision,
    );
  expect(found({ maxChanges: 2, maxVisits: 5 })).toEqual(['b4', 'a5']);
  expect([found({ maxChanges: 1 }), found({ maxVisits: 4 })]).toEqual([undefined, undefined]);
});

test('a batch of watch events ends with the revision that fills it, and previous values count towards its size', () => {
  const store = write([...'abcde'], 0, write([...'abcd', 'efg', 'h'], QUARTER));
  const changes = changesByKey(store, span('a', 'z'), unlimited) ?? [];
  expect([0, 1, 4, 8, 12].map((from) => endOfEventBatch(changes, from, store.versions))).toEqual([4, 7, 8, 12, 13]);
});

test.for([
  { watched: 'a', revisions: 4 },
  { watched: 'abc', revisions: 4 },
  { watched: 'abcdefghijkl', revisions: 3 },
  { watched: 'z', revisions: 6 },
])(
  'one step of watch catch-up reads whole revisions, about one batch of events for each of up to eight watched ranges: $watched',
  ({ watched, revisions }) => {
    const store = write(
      times(6, () => 'abcdefghijkl'),
      QUARTER,
    );
    const ranges = new KeyRangeIndex();
    for (const key of watched) ranges.add({ from: key, end: key });
    const { upTo, byGroup } = changesByRevision(store, ranges, { from: 2, upTo: 7, isOneStep: true });
    expect(upTo).toBe(1 + revisions);
    for (const changes of byGroup.values()) expect(changes).toHaveLength(revisions);
    expect(changesByRevision(store, ranges, { from: 2, upTo: 7, isOneStep: false }).upTo).toBe(7);
  },
);

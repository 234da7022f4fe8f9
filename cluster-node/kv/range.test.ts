import { expect, test, vi } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import { RangeRequest } from '../shared/contract/etcd/rpc.ts';
import { selectRange } from './range.ts';
import { runToCompletion } from './steps.ts';
import { MvccStore } from './store.ts';

const keyOf = (at: number) => Buffer.from(`k${String(at).padStart(5, '0')}`);
const read = (store: MvccStore, request: Partial<RangeRequest>) =>
  runToCompletion(selectRange(store, RangeRequest.create(request), { now: store.visibleRevision }));

test.each([1, 2, 3])('a range count matches a full read at any revision, across compactions (seed %i)', (seed) => {
  const [store, random] = [new MvccStore(), new Random(seed)];
  for (let step = 0; step < 400; step++) {
    const first = random.integer(0, 6000);
    if (random.chance(0.3)) runToCompletion(store.deleteRange({ key: keyOf(first), rangeEnd: keyOf(first + 300) }));
    else for (let at = first; at < first + 200; at++) store.put({ key: keyOf(at), value: keyOf(0), lease: 0n });
    const oldest = Math.max(1, store.compactedUpTo);
    const range = { key: keyOf(random.integer(0, 2000)), rangeEnd: keyOf(random.integer(1500, 7000)) };
    for (const revision of [0, store.revision, random.integer(oldest, store.revision)].map(BigInt))
      expect(read(store, { ...range, revision, limit: 1n }).count).toBe(
        read(store, { ...range, revision }).refs.length,
      );
    store.commit();
    if (random.chance(0.05) && oldest < store.revision) store.compact(random.integer(oldest + 1, store.revision));
    store.sweep(2000);
  }
});

test('reading the first page of a range at an old revision visits few other keys, even if all keys have changed since', () => {
  const store = new MvccStore();
  for (let round = 0; round < 2; round++) {
    for (let at = 0; at < 50_000; at++) store.put({ key: keyOf(at), value: keyOf(round), lease: 0n });
    store.commit();
  }
  const visits = vi.spyOn(store.versions, 'at');
  expect(read(store, { key: keyOf(0), rangeEnd: keyOf(49_000), limit: 500n, revision: 2n }).count).toBe(49_000);
  expect(visits.mock.calls.length).toBeLessThan(2500);
});

import { expect, test, vi } from 'vitest';
import { RangeRequest } from '../shared/contract/etcd/rpc.ts';
import { RangeCountCache } from './page-counts.ts';
import { selectRange } from './range.ts';
import { runToCompletion } from './steps.ts';
import { MvccStore } from './store.ts';

const keyOf = (at: number) => Buffer.from(`k${String(at).padStart(5, '0')}`);

function storeWith(keys: number): MvccStore {
  const store = new MvccStore();
  for (let at = 0; at < keys; at++) store.put({ key: keyOf(at), value: keyOf(at), lease: 0n });
  store.commit();
  return store;
}

test('the cached key counts of paginated range reads equal fresh counts, across several listings and with writes in between', () => {
  const store = storeWith(1500);
  const pages = new RangeCountCache(store);
  for (let step = 0; step < 600; step++) {
    if (step % 50 === 0) {
      runToCompletion(store.deleteRange({ key: keyOf(step * 2), rangeEnd: keyOf(step * 2 + 9) }));
      store.commit();
    }
    const request = RangeRequest.create({
      key: keyOf((step * 37) % 1600),
      rangeEnd: [Uint8Array.of(0), keyOf(1000)][step % 2] as Uint8Array,
      revision: BigInt([0, 2, store.revision][step % 3] as number),
      limit: 20n,
      sortOrder: step % 7 === 0 ? 2 : 0,
      countOnly: step % 11 === 0,
      minModRevision: step % 13 === 0 ? 3n : 0n,
    });
    const at = { now: store.revision };
    expect(runToCompletion(pages.select(request, at)), `step ${step}`).toEqual(
      runToCompletion(selectRange(store, request, at)),
    );
  }
});

test('listing a key range in pages visits each key a few times in total, not once for each page', () => {
  const store = storeWith(20_000);
  const pages = new RangeCountCache(store);
  for (let at = 0; at < 20_000; at += 100)
    runToCompletion(store.deleteRange({ key: keyOf(at), rangeEnd: keyOf(at + 1) }));
  store.commit();
  const visits = vi.spyOn(store.versions, 'at');
  for (let at = 0; at < 20_000; at += 500) {
    const request = RangeRequest.create({ key: keyOf(at), rangeEnd: Buffer.from('l'), limit: 500n, revision: 2n });
    expect(runToCompletion(pages.select(request, { now: store.revision })).count).toBe(20_000 - at);
  }
  expect(visits.mock.calls.length).toBeLessThan(4 * 20_000);
});

test('a count-only range read visits no individual key if no key was deleted in that part of the index', () => {
  const store = storeWith(2000);
  const visits = vi.spyOn(store.versions, 'at');
  const request = RangeRequest.create({ key: keyOf(100), rangeEnd: keyOf(1700), countOnly: true });
  expect(runToCompletion(selectRange(store, request, { now: store.revision })).count).toBe(1600);
  expect(visits).not.toHaveBeenCalled();
});

test("a range's count equals the number of listed keys, also for reversed ranges and earlier revisions", () => {
  const store = storeWith(1500);
  for (let step = 0; step < 400; step++) {
    const changed = keyOf((Math.floor(step / 40) * 331) % 1600);
    if (step % 40 === 10) runToCompletion(store.deleteRange({ key: changed, rangeEnd: new Uint8Array(0) }));
    if (step % 40 === 30) store.put({ key: changed, value: changed, lease: 0n });
    store.commit();
    const from = (step * 37) % 1600;
    const range = { key: keyOf(from), rangeEnd: keyOf(Math.max(0, from - 100 + ((step * 53) % 900))) };
    const at = { now: Math.max(1, store.revision - (step % 3)) };
    const { refs } = runToCompletion(selectRange(store, RangeRequest.create(range), at));
    const { count } = runToCompletion(selectRange(store, RangeRequest.create({ ...range, countOnly: true }), at));
    expect(count, `step ${step}`).toBe(refs.length);
  }
});

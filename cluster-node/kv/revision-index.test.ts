import { expect, onTestFinished, test, vi } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import { times } from './machine-under-test.ts';
import { RevisionIndex } from './revision-index.ts';
import { VersionStore } from './versions.ts';

test.for([1, 2, 3])('the revision index matches a sorted list, across pages and gaps (seed %i)', (seed) => {
  const [random, versions] = [new Random(seed), new VersionStore()];
  const index = new RevisionIndex(versions);
  const anyRevision = () => 1024 * random.pick([1, 2, 5, 6]) + random.pick([-2, -1, 0, 1, 2, 500]);
  let list: { ref: number; revision: number }[] = [];
  let keptFrom = 0;
  for (let step = 0; step < 300; step++) {
    const revision = anyRevision();
    for (const ref of times(random.chance(0.03) ? 600 : 2, () => versions.addDeletion(revision))) {
      index.add(revision, ref);
      list.push({ ref, revision });
    }
    if (random.chance(0.3) && revision < step * 20) {
      index.dropBefore(revision);
      keptFrom = Math.max(keptFrom, revision);
    }
    for (const change of new Set(times(3, () => random.pick(list)))) {
      const copy = random.chance(0.7) ? versions.copy(change.ref) : null;
      index.replace(change.ref, copy);
      if (copy === null) list.splice(list.indexOf(change), 1);
      else change.ref = copy;
    }
    list = list.filter((change) => change.revision >= keptFrom).sort((a, b) => a.revision - b.revision);

    const [from = 0, upTo = 0] = times(2, anyRevision).sort((a, b) => a - b);
    const expected = list.filter((change) => change.revision >= from && change.revision <= upTo);
    expect([index.size, index.count(from, upTo, Infinity)]).toEqual([list.length, expected.length]);
    const onFirstPage = expected.filter((change) => change.revision >> 10 === from >> 10).length;
    expect(index.count(from, upTo, onFirstPage) > onFirstPage).toBe(expected.length > onFirstPage);
    const skip = expected[0]?.revision === from ? random.integer(0, 1) : 0;
    const limit = random.pick([3, Infinity]);
    const found: number[] = [];
    index.forEach(from, upTo, (ref) => found.push(ref) < limit, skip);
    expect(found.join()).toBe(
      expected
        .slice(skip, skip + limit)
        .map(({ ref }) => ref)
        .join(),
    );
  }
});

test('the index of key changes by revision sorts one of its pages once, and only if the page is read and its changes came out of order', () => {
  const versions = new VersionStore();
  const index = new RevisionIndex(versions);
  for (const revision of [5, 5, 6, 2000, 1999, 1998]) index.add(revision, versions.addDeletion(revision));
  index.dropBefore(2);
  expect([index.count(2, 2000, 2), index.sorted]).toEqual([3, 0]);
  for (let round = 0; round < 2; round++) expect([index.count(2, 1999, 9), index.sorted]).toEqual([5, 3]);
  const visits = vi.spyOn(versions, 'revision');
  expect([index.count(7, 9, 9), visits.mock.calls]).toEqual([0, []]);
});

test('the index of key changes by revision refuses to replace a change that it does not have', () => {
  const versions = new VersionStore();
  const index = new RevisionIndex(versions);
  index.add(5, versions.addDeletion(5));
  expect(() => index.replace(versions.addDeletion(5), null)).toThrow('not in the index');
});

test('the index of key changes by revision replaces the changes of a large revision in order without searching from its start each time', () => {
  const versions = new VersionStore();
  const index = new RevisionIndex(versions);
  const refs = times(2000, () => versions.addDeletion(5));
  for (const ref of refs) index.add(5, ref);
  const search = vi.spyOn(Float64Array.prototype, 'indexOf');
  onTestFinished(() => search.mockRestore());
  for (const ref of refs) index.replace(ref, versions.copy(ref));
  expect(search).toHaveBeenCalledTimes(refs.length);
  expect(search).toHaveBeenLastCalledWith(refs.at(-1), refs.length - 2);
});

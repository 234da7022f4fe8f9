import { expect, test } from 'vitest';
import { Random } from '../shared/basics/random.ts';
import { type WatchCursor, WatchCursors } from './cursors.ts';
import { times } from './machine-under-test.ts';
import type { KeyTextRange } from './range-index.ts';

const names = (members: Iterable<KeyTextRange>) => Array.from(members, ({ from }) => from).sort();
const member = (at: number): KeyTextRange => ({ from: `k${at}`, end: null });

test.for([1, 2])('watchers catching up from one revision share a read cursor (seed %i)', (seed) => {
  const [random, cursors] = [new Random(seed), new WatchCursors<KeyTextRange>()];
  const members = times(10, member);
  const positions = new Map<KeyTextRange, number>();
  const at = (revision: number) => members.filter((each) => positions.get(each) === revision);
  for (let step = 0; step < 500; step++) {
    const [joining, revision] = [random.pick(members), random.integer(1, 12)];
    cursors.delete(joining);
    cursors.add(joining, revision);
    positions.set(joining, revision);

    const cursor = cursors.pick() as WatchCursor<KeyTextRange>;
    const limit = Math.min(...[...positions.values()].filter((next) => next > cursor.next));
    expect([cursor.members.size > 0, cursors.limitOf(cursor)]).toEqual([true, limit]);
    const indexed = [...cursor.ranges.groups()].flatMap((group) => [...group.members]);
    for (const found of [cursor.members, indexed]) expect(names(found)).toEqual(names(at(cursor.next)));

    const next = Math.min(limit, cursor.next + random.integer(1, 3));
    for (const each of at(cursor.next)) {
      positions.set(each, next);
      if (random.chance(0.2) && positions.delete(each)) cursors.delete(each);
    }
    cursors.advance(cursor, next);
  }
  for (const each of members) cursors.delete(each);
  expect([cursors.pick(), cursors.pick()]).toEqual([undefined, undefined]);
});

test('among the history cursors of watchers that are catching up, the oldest is served every second turn, and the others in rotation', () => {
  const cursors = new WatchCursors<KeyTextRange>();
  for (const revision of [30, 10, 20]) cursors.add(member(revision), revision);
  expect(times(8, () => cursors.pick()?.next)).toEqual([10, 30, 10, 20, 10, 30, 10, 20]);
});

test.for([10, 20])('merging two watch cursors keeps the one with more watchers, here at revision %i', (crowded) => {
  const cursors = new WatchCursors<KeyTextRange>();
  [10, 20, crowded].forEach((revision, at) => cursors.add(member(at), revision));
  const behind = cursors.pick() as WatchCursor<KeyTextRange>;
  cursors.advance(behind, 20);
  expect(cursors.pick() === behind).toBe(crowded === 10);
});

test('advancing a watch history cursor that all its watchers have left does not disturb a new cursor at the same revision', () => {
  const [cursors, leaving] = [new WatchCursors<KeyTextRange>(), member(0)];
  cursors.add(leaving, 10);
  const abandoned = cursors.pick() as WatchCursor<KeyTextRange>;
  cursors.delete(leaving);
  for (const revision of [10, 20]) cursors.add(member(revision), revision);
  cursors.advance(abandoned, 20);
  expect(times(2, () => cursors.pick()?.next)).toEqual([10, 10]);
});

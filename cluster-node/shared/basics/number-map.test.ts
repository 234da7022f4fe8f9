import { deepStrictEqual } from 'node:assert';
import { expect, test } from 'vitest';
import { NumberMap } from './number-map.ts';

/** The same numbers for the same seed: a linear congruential generator. */
function randomOf(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

test.each([
  ['that follow one another', (at: number) => at],
  ['with gaps', (at: number) => at * 7 + 2 ** 33],
  ['that all fall on the same place', (at: number) => at * 2 ** 32],
  ['without any order', (at: number) => Math.imul(at, 0x85ebca6b) >>> 0],
])('a NumberMap with keys %s holds what a Map holds', (_, keyAt) => {
  const random = randomOf(7);
  const map = new NumberMap<string>();
  const reference = new Map<number, string>();
  let next = 0;
  for (let step = 0; step < 20_000; step++) {
    // Grows to a few hundred and shrinks again, several times.
    const isGrowing = Math.floor(step / 2500) % 2 === 0;
    if (random(10) < (isGrowing ? 6 : 3)) {
      const key = keyAt(next++);
      map.set(key, `value ${key}`);
      reference.set(key, `value ${key}`);
    }
    const key = keyAt(random(next + 1));
    if (random(4) === 0) {
      map.set(key, `again ${step}`);
      reference.set(key, `again ${step}`);
    }
    const gone = keyAt(random(next + 1));
    const isTakenOut = random(10) < (isGrowing ? 3 : 9);
    const found = [isTakenOut && map.delete(gone), map.size, map.has(key), map.get(key)];
    deepStrictEqual(found, [
      isTakenOut && reference.delete(gone),
      reference.size,
      reference.has(key),
      reference.get(key),
    ]);
  }
  const inOrder = [...reference].sort(([left], [right]) => left - right);
  expect([...map.keys()]).toEqual(inOrder.map(([key]) => key));
  expect(map.values()).toEqual(inOrder.map(([, value]) => value));
});

test('entries of a NumberMap may be deleted during an iteration', () => {
  const map = new NumberMap<number>();
  for (let key = 0; key < 5000; key++) map.set(key, key);
  for (const value of map.values()) if (value % 3 !== 0) map.delete(value);
  expect(map.size).toBe(1667);
  expect(map.get(2)).toBeUndefined();
  expect(map.get(4998)).toBe(4998);
  map.clear();
  expect([map.size, map.get(3), [...map.keys()]]).toEqual([0, undefined, []]);
});

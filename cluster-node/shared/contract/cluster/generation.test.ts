import { expect, test } from 'vitest';
import { generationIdOf, nextGeneration, isLaterGeneration } from './generation.ts';

const clusterId = 'c-aaaaaaaa';
const second = nextGeneration({}, [{ memberSlot: 1 }, { memberSlot: 4 }], 5000);
const third = nextGeneration({ generation: second }, [{ memberSlot: 1 }], 1000);

test('a generation never reuses a member slot of an earlier one', () => {
  expect([second, third].map(({ number, nextMemberSlot }) => [number, nextMemberSlot])).toEqual([
    [2, 5],
    [3, 5],
  ]);
});

test('the ID of the first generation is the cluster ID, as in every release', () => {
  expect(generationIdOf({ clusterId })).toBe(clusterId);
});

test('generations are ordered by number, and by time only if two consoles chose the same number', () => {
  const rival = { ...second, startedAtUnixMs: 5001 };
  const ids = [undefined, second, rival, third].map((generation) => generationIdOf({ clusterId, generation }));
  for (const [index, own] of ids.entries())
    expect(ids.filter((other) => isLaterGeneration(other, own))).toEqual(ids.slice(index + 1));
});

test('no generation of another cluster supersedes this one', () => {
  expect(isLaterGeneration(generationIdOf({ clusterId: 'c-bbbbbbbb', generation: third }), clusterId)).toBe(false);
});

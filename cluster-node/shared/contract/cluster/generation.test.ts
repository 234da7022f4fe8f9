import { expect, test } from 'vitest';
import { generationIdOf, nextGeneration, isLaterGeneration } from './generation.ts';

const clusterId = 'c-aaaaaaaa';
const second = nextGeneration({}, [{ memberSlot: 1 }, { memberSlot: 4 }], 5000);
const third = nextGeneration({ generation: second }, [{ memberSlot: 1 }], 1000);

test('a cluster that is restored or recovered never reuses a member number from before', () => {
  expect([second, third].map(({ number, nextMemberSlot }) => [number, nextMemberSlot])).toEqual([
    [2, 5],
    [3, 5],
  ]);
});

test('a cluster that was never restored or recovered uses its plain cluster ID as the ID of its incarnation, as in every release', () => {
  expect(generationIdOf({ clusterId })).toBe(clusterId);
});

test('the incarnations that restores give a cluster are ordered by number, and by time only if two operator consoles chose the same number', () => {
  const rival = { ...second, startedAtUnixMs: 5001 };
  const ids = [undefined, second, rival, third].map((generation) => generationIdOf({ clusterId, generation }));
  for (const [index, own] of ids.entries())
    expect(ids.filter((other) => isLaterGeneration(other, own))).toEqual(ids.slice(index + 1));
});

test('a restored incarnation of another cluster never supersedes this cluster', () => {
  expect(isLaterGeneration(generationIdOf({ clusterId: 'c-bbbbbbbb', generation: third }), clusterId)).toBe(false);
});

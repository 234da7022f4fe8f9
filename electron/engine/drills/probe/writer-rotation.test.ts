import { expect, it } from 'vitest';
import { WriterRotation } from './writer-rotation.ts';

/** The nodes in use after each of these sets of nodes has been down for a while. */
function usedAfter(...outages: number[][]): Set<number> {
  const attempts = new WriterRotation();
  for (const down of outages)
    for (let round = 0; round < 10; round++)
      for (const writer of attempts.all)
        attempts.note(writer, { isAnswered: !down.includes(writer.attempt % 3), nodes: 3 });
  return new Set(attempts.all.map(({ attempt }) => attempt % 3));
}

it("a chaos drill's writing clients stay spread over two nodes through a series of faults", () => {
  expect(usedAfter([0], [1])).toEqual(new Set([0, 2]));
});

it("all of a chaos drill's writing clients move to the only node that answers", () => {
  expect(usedAfter([0, 1])).toEqual(new Set([2]));
});

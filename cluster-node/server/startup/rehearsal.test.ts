import { expect, it } from 'vitest';
import { warmUpElections } from './rehearsal.ts';

it("the in-memory cluster that warms up a starting node's code elects three different leaders, by one election and two leadership transfers", async () => {
  const leaders = await warmUpElections();
  expect(leaders).toHaveLength(3);
  expect(new Set(leaders).size).toBe(3);
});

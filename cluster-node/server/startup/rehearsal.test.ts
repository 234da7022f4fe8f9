import { expect, it } from 'vitest';
import { warmUpElections } from './rehearsal.ts';

it('goes through an election and two hand-overs', async () => {
  const leaders = await warmUpElections();
  expect(leaders).toHaveLength(3);
  expect(new Set(leaders).size).toBe(3);
});

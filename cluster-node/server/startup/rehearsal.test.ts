import { expect, it } from 'vitest';
import { warmUpElections } from './rehearsal.ts';

it('the warm-up rehearsal elects three different leaders, by an election and two hand-overs', async () => {
  const leaders = await warmUpElections();
  expect(leaders).toHaveLength(3);
  expect(new Set(leaders).size).toBe(3);
});

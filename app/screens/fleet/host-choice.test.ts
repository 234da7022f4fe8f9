import { expect, it } from 'vitest';
import { defaultVoters } from './host-choice.tsx';

it('a new cluster gets three or five voters by default, or one if there is only one host', () => {
  const hostIds = ['a', 'b', 'c', 'd', 'e', 'f'];
  expect([1, 3, 4, 5, 6].map((count) => defaultVoters(hostIds.slice(0, count)).length)).toEqual([1, 3, 3, 5, 5]);
});

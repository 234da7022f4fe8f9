import { expect, it } from 'vitest';
import { joinOutcomes, midway, resultOf } from './outcomes.ts';

it.each(['no answer', 'no answer.'])('ends the cause with a full stop before it says what is done: %s', (cause) => {
  const failed = midway(new Error(cause), 'node-4 is a learner.', 'Then add it again.');
  expect(failed).toMatchObject({ message: 'no answer. node-4 is a learner.' });
});

it('several outcomes are unknown if one of them is', () => {
  const joined = joinOutcomes(['Done.', { state: 'unknown', outcome: 'Perhaps.' }]);
  expect(resultOf(joined)).toEqual({ state: 'unknown', detail: 'Done. Perhaps.' });
  expect(resultOf(joinOutcomes(['One.', 'Two.']))).toEqual({ state: 'succeeded', detail: 'One. Two.' });
});

it('a failure stays as it is if no way on is known', () => {
  const error = new Error('No.');
  expect(midway(error, 'One is done.', null)).toBe(error);
});

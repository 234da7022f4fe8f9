import { expect, it } from 'vitest';
import { joinChangeOutcomes, withPartialProgress, stepResultOf } from './outcomes.ts';

it.each(['no answer', 'no answer.'])('ends the cause with a full stop before it says what is done: %s', (cause) => {
  const failed = withPartialProgress(new Error(cause), 'node-4 is a learner.', 'Then add it again.');
  expect(failed).toMatchObject({ message: 'no answer. node-4 is a learner.' });
});

it('several outcomes are unknown if one of them is', () => {
  const joined = joinChangeOutcomes(['Done.', { state: 'unknown', outcome: 'Perhaps.' }]);
  expect(stepResultOf(joined)).toEqual({ state: 'unknown', detail: 'Done. Perhaps.' });
  expect(stepResultOf(joinChangeOutcomes(['One.', 'Two.']))).toEqual({ state: 'succeeded', detail: 'One. Two.' });
});

it('a failure stays unchanged if no next action is known', () => {
  const error = new Error('No.');
  expect(withPartialProgress(error, 'One is done.', null)).toBe(error);
});

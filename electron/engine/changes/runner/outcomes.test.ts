import { expect, it } from 'vitest';
import { joinChangeOutcomes, withPartialProgress, stepResultOf } from './outcomes.ts';

it.each(['no answer', 'no answer.'])('the error "%s" ends in one full stop before the list of work done', (cause) => {
  const failed = withPartialProgress(new Error(cause), 'node-4 is a learner.', 'Then add it again.');
  expect(failed).toMatchObject({ message: 'no answer. node-4 is a learner.' });
});

it('the combined outcome of several admin actions is unknown if the outcome of any of them is unknown', () => {
  const joined = joinChangeOutcomes(['Done.', { state: 'unknown', outcome: 'Perhaps.' }]);
  expect(stepResultOf(joined)).toEqual({ state: 'unknown', detail: 'Done. Perhaps.' });
  expect(stepResultOf(joinChangeOutcomes(['One.', 'Two.']))).toEqual({ state: 'succeeded', detail: 'One. Two.' });
});

it('the error of a half-done operation is left unchanged, without a note of what was done, if there is no next step to advise', () => {
  const error = new Error('No.');
  expect(withPartialProgress(error, 'One is done.', null)).toBe(error);
});

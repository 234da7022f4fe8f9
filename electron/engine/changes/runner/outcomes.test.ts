import { expect, it } from 'vitest';
import { joinChangeOutcomes, withPartialProgress, stepResultOf } from './outcomes.ts';

it.each(['no answer', 'no answer.'])('the error "%s" gets one full stop before the progress note', (cause) => {
  const failed = withPartialProgress(new Error(cause), 'node-4 is a learner.', 'Then add it again.');
  expect(failed).toMatchObject({ message: 'no answer. node-4 is a learner.' });
});

it('a combined outcome is unknown if any of its parts is unknown', () => {
  const joined = joinChangeOutcomes(['Done.', { state: 'unknown', outcome: 'Perhaps.' }]);
  expect(stepResultOf(joined)).toEqual({ state: 'unknown', detail: 'Done. Perhaps.' });
  expect(stepResultOf(joinChangeOutcomes(['One.', 'Two.']))).toEqual({ state: 'succeeded', detail: 'One. Two.' });
});

it('a failure gets no note of partial progress if no next action is known', () => {
  const error = new Error('No.');
  expect(withPartialProgress(error, 'One is done.', null)).toBe(error);
});

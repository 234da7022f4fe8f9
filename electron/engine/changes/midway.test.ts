import { expect, it } from 'vitest';
import { midway } from './runner.ts';

it.each(['no answer', 'no answer.'])('ends the cause with a full stop before it says what is done: %s', (cause) => {
  const failed = midway(new Error(cause), { done: 'node-4 is a learner.', wayOn: 'Then add it again.' });
  expect(failed).toMatchObject({ message: 'no answer. node-4 is a learner.' });
});

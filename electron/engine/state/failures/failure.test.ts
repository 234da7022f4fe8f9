import { expect, it } from 'vitest';
import { failureOf } from './failure.ts';

it("rewords the runtime's abort, and keeps the message of an abort that says what was done", () => {
  expect(failureOf(AbortSignal.abort().reason)).toMatchObject({ kind: 'aborted', message: 'It was stopped.' });
  const midway = Object.assign(new Error('node-1 was restarted.'), { name: 'AbortError' });
  expect(failureOf(midway).message).toBe('node-1 was restarted.');
});

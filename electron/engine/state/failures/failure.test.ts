import { expect, it } from 'vitest';
import { failureOf } from './failure.ts';

it('a plain abort is reported as "It was stopped.", and an abort with its own message keeps that message', () => {
  expect(failureOf(AbortSignal.abort().reason)).toMatchObject({ kind: 'aborted', message: 'It was stopped.' });
  const midway = Object.assign(new Error('node-1 was restarted.'), { name: 'AbortError' });
  expect(failureOf(midway).message).toBe('node-1 was restarted.');
});

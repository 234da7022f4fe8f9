import { ORPCError } from '@orpc/client';
import { expect, it } from 'vitest';
import { FailureError } from '../engine/failures/failure.ts';
import { failureIn } from './context.ts';

it('keeps a failure and its known remedies if a later release adds a kind of remedy', () => {
  const { failure } = new FailureError({ kind: 'refused', message: 'No.', host: 'db1', nextStep: 'Remove it.' });
  const data = { ...failure, remedies: [{ kind: 'later' }, { kind: 'removeLab' }] };
  expect(failureIn(new ORPCError('FAILED', { message: 'No.', data }))).toEqual({
    ...failure,
    nextStep: expect.stringMatching(/^Remove it\.\nTo remove the lab: synod .*lab down$/),
    remedies: [{ kind: 'removeLab' }],
  });
});

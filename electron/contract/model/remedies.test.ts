import { expect, it } from 'vitest';
import { failureSchema } from './model.ts';

const nowhere = { host: null, step: null, command: null, exitCode: null, stderr: null };
const failure = { ...nowhere, kind: 'refused', message: 'No.', nextStep: 'Wait.' };

it('the failure schema accepts a failure with or without remedies', () => {
  const advised = { ...failure, remedies: [{ kind: 'showStatus', cluster: 'orders' }] };
  expect(failureSchema.parse(advised)).toStrictEqual(advised);
  expect(failureSchema.parse(failure)).toStrictEqual(failure);
});

it('the failure schema drops an unknown remedy from a later release, and keeps the failure', () => {
  expect(failureSchema.parse({ ...failure, remedies: [{ kind: 'later' }] })).toEqual(failure);
});

import { expect, it } from 'vitest';
import { failureSchema } from './model.ts';

const nowhere = { host: null, step: null, command: null, exitCode: null, stderr: null };
const failure = { ...nowhere, kind: 'refused', message: 'No.', nextStep: 'Wait.' };

it('reads a failure with remedies, and one without', () => {
  const advised = { ...failure, remedies: [{ kind: 'showStatus', cluster: 'orders' }] };
  expect(failureSchema.parse(advised)).toStrictEqual(advised);
  expect(failureSchema.parse(failure)).toStrictEqual(failure);
});

it('still reads a failure with a remedy of a later release', () => {
  expect(failureSchema.parse({ ...failure, remedies: [{ kind: 'later' }] })).toEqual(failure);
});

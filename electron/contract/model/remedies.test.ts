import { expect, it } from 'vitest';
import { failureSchema } from './model.ts';

const nowhere = { host: null, step: null, command: null, exitCode: null, stderr: null };
const failure = { ...nowhere, kind: 'refused', message: 'No.', nextStep: 'Wait.' };

it('the schema of API errors accepts an error with or without suggested remedies', () => {
  const advised = { ...failure, remedies: [{ kind: 'showStatus', cluster: 'orders' }] };
  expect(failureSchema.parse(advised)).toStrictEqual(advised);
  expect(failureSchema.parse(failure)).toStrictEqual(failure);
});

it('the schema of API errors drops an unknown suggested remedy from a later release, and keeps the error', () => {
  expect(failureSchema.parse({ ...failure, remedies: [{ kind: 'later' }] })).toEqual(failure);
});

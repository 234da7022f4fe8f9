import { expect, it } from 'vitest';
import { FailureError, failureOf } from '../../../../state/failures/failure.ts';
import { withRehearsalAdvice } from './refusals.ts';

it('a failed trial restore advises taking a new backup, not restoring an older revision', () => {
  const facts = { kind: 'badPiece', message: 'A segment is damaged.', nextStep: 'Choose a restorable point.' } as const;
  const refusal = new FailureError({ ...facts, remedies: [{ kind: 'restoreRevision', revision: 3 }] });
  const { message, nextStep, remedies = [] } = failureOf(withRehearsalAdvice(refusal));
  expect([message, remedies]).toEqual([facts.message, []]);
  expect(nextStep).toContain('Run a backup test');
  const other = new FailureError(facts);
  expect(withRehearsalAdvice(other)).toBe(other);
});

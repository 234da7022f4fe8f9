import { expect, it } from 'vitest';
import type { Operation } from '../../contract/model/model.ts';
import { interruptedFailureOf } from './follow.ts';

it.each([
  ['aborted', null],
  ['commandFailed', 'gzip -dc'],
])('after Ctrl-C, the error shows the command that ran on a host only if that command failed: %s', (kind, command) => {
  const operation = { title: 'Create orders', failure: { kind, message: 'It ended.', command: 'gzip -dc' } };
  const { failure } = interruptedFailureOf(operation as Operation, { during: '', goOn: 'synod cluster apply orders' });
  expect(failure.command).toBe(command);
});

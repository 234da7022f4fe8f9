import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { FailureError } from '../../engine/state/failures/failure.ts';
import { printFailure, UsageError, withEngine, type withReadOnlyEngine } from './context.ts';

it('indents the lines of a log in a message, and writes their control characters out', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  printFailure(new FailureError({ kind: 'refused', message: 'did not start\nno\x1b data', nextStep: 'Look.' }).failure);
  expect(write.mock.calls.map(([text]) => text).join('')).toContain('synod: did not start\n       no\\x1b data\n');
});

it('does not begin work that may write in a state folder that is missing', async () => {
  const typo = join(import.meta.dirname, 'no-such-folder');
  const work = vi.fn(async () => {});
  await expect(withEngine({ state: typo }, work)).rejects.toThrow(UsageError);
  expect(work).not.toHaveBeenCalled();
  expect(existsSync(typo)).toBe(false);
});

it('the type of the read-only engine has no calls that write', () => {
  type Client = Parameters<Parameters<typeof withReadOnlyEngine>[1]>[0];
  expectTypeOf<Client['cas']>().not.toHaveProperty('request');
  expectTypeOf<Client['drills']>().not.toHaveProperty('save');
  expectTypeOf<Client>().not.toHaveProperty('hosts');
});

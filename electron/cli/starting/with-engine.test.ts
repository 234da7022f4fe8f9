import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectTypeOf, it, vi } from 'vitest';
import { UsageError } from '../printing/errors.ts';
import { withEngine, type withReadOnlyEngine } from './with-engine.ts';

it('a command that may write is refused if the state directory does not exist', async () => {
  const typo = join(import.meta.dirname, 'no-such-folder');
  const work = vi.fn(async () => {});
  await expect(withEngine({ state: typo }, work)).rejects.toThrow(UsageError);
  expect(work).not.toHaveBeenCalled();
  expect(existsSync(typo)).toBe(false);
});

it('the TypeScript type of the API client for read-only commands has no methods that write', () => {
  type Client = Parameters<Parameters<typeof withReadOnlyEngine>[1]>[0];
  expectTypeOf<Client['cas']>().not.toHaveProperty('request');
  expectTypeOf<Client['drills']>().not.toHaveProperty('save');
  expectTypeOf<Client>().not.toHaveProperty('hosts');
});

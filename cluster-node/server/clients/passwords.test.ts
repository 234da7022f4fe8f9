import { fileURLToPath } from 'node:url';
import { hashSync } from 'bcryptjs';
import { expect, onTestFinished, test } from 'vitest';
import { NO_CLIENT } from '../api/limits/fair-queue.ts';
import { ThreadedPasswordHasher } from './passwords.ts';

function startHasher(): ThreadedPasswordHasher {
  const { argv } = process;
  process.argv = argv.with(1, fileURLToPath(new URL('./password-thread-under-test.ts', import.meta.url)));
  onTestFinished(() => void (process.argv = argv));
  return new ThreadedPasswordHasher();
}

test('a password matches only its own hash, also when the result of an earlier check is cached', async () => {
  const passwords = startHasher();
  const [own, other] = [hashSync('secret', 4), hashSync('other', 4)];
  const checks = [
    ['secret', own],
    ['secreT', own],
    ['secret', other],
    ['secret', `$3${own.slice(2)}`],
  ] as const;
  for (let round = 0; round < 2; round++) {
    const answers = await Promise.all(checks.map(([password, hash]) => passwords.matches(password, hash)));
    expect(answers).toEqual([true, false, false, false]);
  }
  expect(await passwords.matches('new', await passwords.hash('new'))).toBe(true);
});

test('a queued password check is dropped only when all its callers have disconnected', async () => {
  const passwords = startHasher();
  const hash = hashSync('secret', 4);
  const ask = (password: string, isGone: boolean) =>
    passwords.matches(password, hash, { owner: NO_CLIENT, isCallerGone: () => isGone }).catch(() => 'dropped');
  const answers = [ask('first', false), ask('abandoned', true), ask('secret', true), ask('secret', false)];
  expect(await Promise.all(answers)).toEqual([false, 'dropped', true, true]);
});

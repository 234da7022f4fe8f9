import { fileURLToPath } from 'node:url';
import { hashSync } from 'bcryptjs';
import { expect, onTestFinished, test } from 'vitest';
import { ThreadedPasswordHasher } from './passwords.ts';

test('a password matches only its own hash, also when an earlier check is remembered', async () => {
  const { argv } = process;
  process.argv = argv.with(1, fileURLToPath(new URL('./password-thread-under-test.ts', import.meta.url)));
  onTestFinished(() => void (process.argv = argv));
  const passwords = new ThreadedPasswordHasher();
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

/** Passes, unless the variable TROUBLE names what goes wrong. With NEVER_ENDS, the file hangs after its test. */
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';

afterAll(() => pause(process.env['NEVER_ENDS'] ? 600_000 : 0), 600_000);

test('meets its trouble', async ({ skip }) => {
  const trouble = process.env['TROUBLE'];
  skip(trouble === 'skips', 'a program is missing');
  if (trouble === 'dies') process.kill(process.pid, 'SIGKILL');
  if (trouble === 'kills vitest') process.kill(process.ppid, 'SIGKILL');
  if (trouble === 'throws') void Promise.reject(new Error('database is not open'));
  await pause(trouble === 'hangs' ? 600_000 : 0);
  expect(trouble).not.toBe('fails');
}, 600_000);

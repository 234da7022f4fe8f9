import { expect, it } from 'vitest';
import { FailedLogins } from './failed-logins.ts';

const client = { address: '10.0.0.9', certificate: null, user: null };
const users = { get: (name: string) => (name === 'worker' ? { name, passwordHash: 'hash', roles: [] } : undefined) };

function thrice(name: string, password = 'old') {
  const logins = new FailedLogins(() => 0);
  return [1, 2, 3].map(() => logins.describe({ client, name, password, users }, 'wrong'));
}

it('a login with a wrong password is counted under its user in the client statistics', () => {
  expect(thrice('worker')[0]).toMatchObject({
    error: 'the user "worker" exists, but the password was wrong',
    who: { client: { ...client, user: 'worker' } },
  });
});

it("the client statistics show a failed login's unknown user name only once it is repeated, escaped, and never as a client's name", () => {
  expect(thrice(`a"\n${'x'.repeat(29)}`)).toEqual([
    { outcome: 'unauthenticated', error: 'there is no such user' },
    { outcome: 'unauthenticated', error: 'there is no such user' },
    { outcome: 'unauthenticated', error: `there is no user named "a\\x22\\n${'x'.repeat(29)}"` },
  ]);
});

it('the client statistics never show a password that was entered in place of the user name', () => {
  expect(JSON.stringify(thrice('s3cret', 'worker'))).not.toContain('s3cret');
});

it('the client statistics neither keep nor show a very long unknown user name from a failed login', () => {
  expect(thrice('x'.repeat(1_000_000)).at(-1)?.error).toBe('there is no such user');
});

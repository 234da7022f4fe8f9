import { expect, test } from 'vitest';
import { isInLogindSession, logindKillsAtLogout } from './logind.ts';

test.for<[string, string, boolean | null]>([
  ['b false\nas 0\nas 0\n', 'ops', false],
  ['b true\nas 0\nas 0\n', 'ops', true],
  ['b true\nas 0\nas 0\n', 'root', false],
  ['b true\nas 0\nas 2 "dev" "ops"\n', 'ops', false],
  ['b true\nas 0\nas 1 "ops"\n', 'root', true],
  ['b false\nas 1 "ops"\nas 0\n', 'ops', true],
  ['b true\nas 1 "dev"\nas 0\n', 'ops', false],
  ['b true\nas 1 "ops"\nas 1 "ops"\n', 'ops', false],
  ['b true\nas 0\nas 1 "CORP\\\\ops"\n', 'CORP\\ops', false],
  ['b true\n', 'ops', null],
  ['', 'ops', null],
])('logind %j kills for %s: %s', ([answer, user, kills]) => expect(logindKillsAtLogout(answer, user)).toBe(kills));

test('only a process in a session scope counts as being in a logind session', () => {
  expect(isInLogindSession('1:name=systemd:/user.slice/user-1000.slice/session-c4.scope\n0::/\n')).toBe(true);
  expect(isInLogindSession('0::/user.slice/user-1000.slice/user@1000.service/app.slice/synod-n-1.service\n')).toBe(
    false,
  );
  expect(isInLogindSession('0::/system.slice/ssh.service\n')).toBe(false);
});

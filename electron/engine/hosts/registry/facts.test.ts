import { expect, test } from 'vitest';
import type { HostFacts } from '../../../contract/model/host-facts.ts';
import { parseLoginLifetime } from './facts.ts';

const session = 'cgroup=0::/user.slice/user-1000.slice/session-4.scope\n';
const logind = (kills: boolean) => `logind=b ${kills}\nlogind=as 0\nlogind=as 0\n`;

test.for<[string, string, HostFacts['privilege'], string, boolean]>([
  ['no systemd', '', 'root', 'off', false],
  ['a login that lingers', 'linger=on\n', 'none', 'on', false],
  ['polkit allows it', `${session}${logind(true)}linger=allowed\n`, 'sudo', 'allowed', true],
  ['root', `${session}${logind(false)}linger=needsRoot\n`, 'root', 'allowed', false],
  ['sudo', `${session}${logind(false)}linger=needsRoot\n`, 'sudo', 'bySudo', false],
  ['no rights', `${session}${logind(true)}linger=needsRoot\n`, 'none', 'needsPassword', true],
  ['logind does not answer', `${session}linger=needsRoot\n`, 'sudo', 'off', false],
  ['sshd without PAM', `cgroup=0::/system.slice/ssh.service\n${logind(true)}`, 'sudo', 'off', false],
])("systemd's linger and logout kill are read: %s", ([, stdout, privilege, lingering, isKilledAtLogout]) => {
  expect(parseLoginLifetime(stdout, { user: 'ops', privilege })).toEqual({ lingering, isKilledAtLogout });
});

import { expect, it } from 'vitest';
import type { AuthChoice, SshTarget } from '../basics/target.ts';
import { openSshClientError } from './client-failure.ts';

const secrets = {
  passphrase: () => () => Promise.resolve(''),
  password: () => () => Promise.resolve(''),
  answer: () => () => Promise.resolve(null),
};
const targetWith = (auth: AuthChoice): SshTarget => ({
  address: '192.0.2.11',
  port: 22,
  user: 'ops',
  auth: [],
  openSsh: { alias: 'db1', configPaths: [], auth, secrets },
});

it('an OpenSSH warning about the configuration is not reported as the cause of a failure', () => {
  const warning = '/etc/ssh/ssh_config line 53: Unsupported option "gssapiauthentication"\n';
  const kindOf = (said: string) => openSshClientError(targetWith({ kind: 'default' }), said).kind;
  expect(kindOf(`${warning}ssh: connect to host 192.0.2.11 port 22: Connection refused\n`)).toBe('refused');
  expect(kindOf(warning)).not.toBe('badConfiguration');
  expect(kindOf('/etc/ssh/ssh_config line 3: Bad port number.\n')).toBe('badConfiguration');
});

it('the advice for a refused login names the password or the key, whichever was used', () => {
  const said = 'ops@192.0.2.11: Permission denied (publickey,password).\n';
  const nextStep = (auth: AuthChoice) => openSshClientError(targetWith(auth), said).nextStep;
  expect(nextStep({ kind: 'password' })).toMatch(/^Check the user name and the password/);
  expect(nextStep({ kind: 'default' })).toMatch(/key or certificate/);
});

import { expect, it } from 'vitest';
import { jumpHostError } from './hop-failure.ts';
import { SshError } from './ssh-error.ts';

it("if a jump host refuses the SSH login, the error advises using the system's OpenSSH for the target host, and not trying another user", () => {
  const atJumpHost = new SshError({
    kind: 'authFailed',
    host: 'bastion',
    problem: 'the host refused the login',
    nextStep: "Reach the host with the system's ssh.",
    remedies: [
      { kind: 'useOpenSsh', host: 'bastion' },
      { kind: 'changeUser', host: 'bastion' },
    ],
  });
  const { remedies } = jumpHostError(
    { name: 'db1', address: '127.0.0.1', port: 22, user: 'ops', auth: [] },
    atJumpHost,
  );
  expect(remedies).toEqual([{ kind: 'useOpenSsh', host: 'db1' }]);
});

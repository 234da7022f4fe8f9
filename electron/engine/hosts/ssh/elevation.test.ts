/** Tests with recorded answers of sudo programs. test/system/hosts/logins.test.ts runs the programs themselves. */
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { SshError } from './basics/ssh-error.ts';
import { type CommandExecutor, findLoginRights, trySudoPassword } from './elevation.ts';

const folder = mkdtempSync(join(tmpdir(), 'synod-sudo-'));
afterAll(() => rmSync(folder, { recursive: true }));

function program(name: string, script: string): void {
  writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`);
  chmodSync(join(folder, name), 0o755);
}

/** This computer, with a sudo that prints `said` and refuses. */
function loginWhere(said: string): CommandExecutor {
  program('sudo', `cat >/dev/null; printf '%s\\n' "${said}" >&2; exit 1`);
  program('id', 'echo 1000');
  const env = { PATH: `${folder}:${process.env['PATH']}` };
  return {
    label: 'db1',
    exec: async (command, options) => {
      const { stdin = '', expectedExitCodes = [0] } = options ?? {};
      const ran = spawnSync('/bin/sh', ['-c', command], { input: stdin as string, env, encoding: 'utf8' });
      if (!expectedExitCodes.includes(ran.status ?? -1))
        throw new SshError({ kind: 'commandFailed', host: 'db1', problem: ran.stderr, nextStep: '' });
      return { stdout: ran.stdout, stderr: ran.stderr, exitCode: ran.status ?? -1 };
    },
  };
}

it.each([
  ['sudo 1.9.13p3, Debian 12', 'sudo: a password is required', 'password'],
  ['sudo-rs 0.2.5, Debian 13', 'sudo-rs: interactive authentication is required', 'password'],
  ['sudo-rs 0.2.14, by its source', 'sudo: interactive authentication is required', 'password'],
  ['sudo-rs 0.2.5, Debian 13', "sudo-rs: I'm sorry plain. I'm afraid I can't do that", 'none'],
])('the answer of %s to `sudo -n` is classified correctly: %s', async (_program, said, kind) => {
  expect(await findLoginRights(loginWhere(said))).toMatchObject({ kind });
});

it.each([
  ['sudo 1.9.13p3, Debian 12', 'plain is not in the sudoers file.', true],
  ['sudo-rs 0.2.5, Debian 13', "sudo-rs: I'm sorry plain. I'm afraid I can't do that", true],
  ['sudo 1.9.13p3, Debian 12', 'sudo: no password was provided', false],
  ['sudo-rs 0.2.5, Debian 13', 'sudo-rs: Maximum 3 incorrect authentication attempts', false],
])('the answer of %s to a password is classified correctly: %s', async (_program, said, isRefusal) => {
  const answer = await trySudoPassword(loginWhere(said), { kind: 'sudo', password: 'x', needsTerminal: false });
  expect(answer).toEqual(isRefusal ? { refusal: said.replace(/\.$/, '') } : 'wrong');
});

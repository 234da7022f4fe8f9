import { execSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { hostKeyFingerprint, type KnownHostLine } from '../ssh/basics/known-hosts.ts';
import type { CommandExecutor } from '../ssh/elevation.ts';
import { checkExpectedHostKey } from './expected-key.ts';

const keyOf = (name: string) => Buffer.from(`\0\0\0${name}`);
const expected = hostKeyFingerprint(keyOf('ed25519'));

function compare({ trusted, onHost }: { trusted: string[]; onHost: string[] }): Promise<void> {
  const lines = trusted.map((name) => ({ publicKey: keyOf(name).toString('base64'), path: 'known' }) as KnownHostLine);
  const stdout = onHost.map((name) => `ssh-${name} ${keyOf(name).toString('base64')} root@db1\n`).join('');
  const connection: CommandExecutor = {
    label: 'db1',
    exec: async (command, options) => {
      const input = `cat() { printf %s '${stdout}'; }\n${options?.stdin as string}`;
      return { exitCode: 0, stdout: execSync(command, { input, encoding: 'utf8' }), stderr: '' };
    },
  };
  return checkExpectedHostKey({ name: 'db1', known: { name: 'db1', lines }, connection }, expected);
}

it.for([
  ['by that key', { trusted: ['ed25519'], onHost: [] }],
  ['by its key of another type', { trusted: ['ecdsa'], onHost: ['ecdsa', 'ed25519'] }],
  ['by a certificate', { trusted: [], onHost: ['ed25519'] }],
] satisfies [string, Parameters<typeof compare>[0]][])('the expected key of a host trusted %s passes', ([, keys]) =>
  expect(compare(keys)).resolves.toBeUndefined(),
);

it('a host is refused if it does not have the SSH host key that the user expects', () =>
  expect(compare({ trusted: ['ecdsa'], onHost: ['ecdsa', 'rsa'] })).rejects.toMatchObject({
    failure: { kind: 'hostKeyMismatch' },
  }));

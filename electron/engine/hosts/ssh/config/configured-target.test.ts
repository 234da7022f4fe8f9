import { expect, it } from 'vitest';
import type { LoginSecrets } from '../basics/target.ts';
import { resolveSshTarget, type SshTargetRequest } from './configured-target.ts';
import { localSshConfigEnvironment } from './world.ts';

const secrets: LoginSecrets = {
  passphrase: () => () => Promise.resolve(''),
  password: () => () => Promise.resolve(''),
  answer: () => () => Promise.resolve(null),
};
const world = localSshConfigEnvironment({
  files: [],
  home: '/home/kim',
  homeOf: (user) => (user === 'ops' ? '/srv/ops' : null),
});
const targetOf = (request: Partial<SshTargetRequest>) =>
  resolveSshTarget({ alias: 'db1', overrides: {}, auth: { kind: 'default' }, ...request }, secrets, world);

it.each([
  ['~/.ssh/id_ed25519', '/home/kim/.ssh/id_ed25519'],
  ['~ops/key', '/srv/ops/key'],
  ['/keys/~/key', '/keys/~/key'],
])('the key %s is the file that ssh reads, by either transport', async (typed, path) => {
  const target = await targetOf({ auth: { kind: 'key', path: typed }, transport: 'openssh' });
  expect(target.auth).toMatchObject([{ kind: 'key', path }]);
  expect(target.openSsh?.auth).toEqual({ kind: 'key', path });
});

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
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
])('the key path %s expands alike for built-in SSH and OpenSSH', async (typed, path) => {
  const target = await targetOf({ auth: { kind: 'key', path: typed }, transport: 'openssh' });
  expect(target.auth).toMatchObject([{ kind: 'key', path }]);
  expect(target.openSsh?.auth).toEqual({ kind: 'key', path });
});

it.each([
  ['ssh -W %h:%p gate', 1],
  ['ssh -qW "[%h]:%p" gate', 1],
  ['ssh gate nc %h %p', 1],
  ['ssh -W %h:%p %r@gate', 2],
  ['ssh gw-%h -W %h:%p', 3],
])('three hosts with two users behind ProxyCommand %s use %i SSH gateways', async (command, count) => {
  const home = mkdtempSync(join(tmpdir(), 'synod-proxy-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const path = join(home, 'config');
  writeFileSync(path, `Host db1\n User ann\nHost *\n User bob\n ProxyCommand ${command}\n`, { mode: 0o600 });
  const configured = localSshConfigEnvironment({ files: [{ path, kind: 'user' }], home });
  const gateways = new Set<string>();
  for (const alias of ['db1', 'db2', 'db3']) {
    const { via } = await resolveSshTarget({ alias, overrides: {}, auth: { kind: 'default' } }, secrets, configured);
    if (via?.kind === 'command') gateways.add(via.gateway);
  }
  expect(gateways.size).toBe(count);
});

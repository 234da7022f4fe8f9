import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { hostAuthOf } from '../commands/host-login.ts';
import { resolveStateDir } from './state-dir.ts';

it.each([
  ['~/.ssh/id_ed25519', join(homedir(), '.ssh/id_ed25519')],
  ['~', homedir()],
  ['keys/id', resolve('keys/id')],
  ['/etc/~/key', '/etc/~/key'],
])('the path %s in --key or --state resolves to %s', (typed, path) => {
  expect(hostAuthOf({ key: typed })).toEqual({ kind: 'key', path });
  expect(resolveStateDir(typed)).toBe(path);
});

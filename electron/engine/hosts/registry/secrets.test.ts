import { expect, it } from 'vitest';
import { layeredSecretStore, memorySecretStore } from './secrets.ts';

it('remembers what the keyring refuses, and says why', async () => {
  const locked = {
    ...memorySecretStore(),
    persistent: true,
    set: async () => {
      throw new Error('the keyring is locked');
    },
  };
  const refusals: string[] = [];
  const secrets = layeredSecretStore(locked, (reason) => refusals.push(reason));
  await secrets.set('password:ops@db1', 'correct horse');
  expect(await secrets.get('password:ops@db1')).toBe('correct horse');
  expect(refusals).toEqual(['the keyring is locked']);
  await secrets.delete('password:ops@db1');
  expect(await secrets.get('password:ops@db1')).toBeNull();
});

it('gives to the keyring only what was answered with "keep it"', async () => {
  const keyring = memorySecretStore();
  const secrets = layeredSecretStore(keyring, () => {});
  await secrets.set('h-aaaaaaaa', 'for this run');
  await secrets.set('password:ops@db1', 'kept');
  expect(await keyring.get('h-aaaaaaaa')).toBeNull();
  expect(await secrets.get('h-aaaaaaaa')).toBe('for this run');
  expect(await keyring.get('password:ops@db1')).toBe('kept');
});

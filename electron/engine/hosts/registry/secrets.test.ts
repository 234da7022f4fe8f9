import { expect, it } from 'vitest';
import { layeredSecretStore, memorySecretStore } from './secrets.ts';

it('the secret store keeps a secret in memory if the keyring refuses it, and reports why', async () => {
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

it('the secret store writes to the keyring only the secrets that the user chose to keep', async () => {
  const keyring = memorySecretStore();
  const secrets = layeredSecretStore(keyring, () => {});
  await secrets.set('h-aaaaaaaa', 'for this run');
  await secrets.set('password:ops@db1', 'kept');
  expect(await keyring.get('h-aaaaaaaa')).toBeNull();
  expect(await secrets.get('h-aaaaaaaa')).toBe('for this run');
  expect(await keyring.get('password:ops@db1')).toBe('kept');
});

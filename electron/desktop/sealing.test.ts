import { expect, it } from 'vitest';
import { type Keyring, secretCipherOf } from './sealing.ts';

/** Electron's newer calls, with the mark that Chromium puts before the data. */
const keyringWith = (mark: string, isAvailable = true): Keyring => ({
  isAsyncEncryptionAvailable: async () => isAvailable,
  encryptStringAsync: async (text) => Buffer.from(`${mark}${text}`),
  decryptStringAsync: async (sealed) => ({ result: sealed.toString().slice(mark.length), shouldReEncrypt: false }),
});

it('uses the newer calls where there are no others', async () => {
  const sealing = await secretCipherOf(keyringWith('v11'), { usesSecretService: true });
  expect(await sealing?.open(await sealing.seal('secret'))).toBe('secret');
});

it('refuses the fixed key of Linux, whose mark means a real key on other systems', async () => {
  expect(await secretCipherOf(keyringWith('v10'), { usesSecretService: true })).toBeNull();
  expect(await secretCipherOf(keyringWith('v10'), { usesSecretService: false })).not.toBeNull();
});

it('refuses a keyring that is not available', async () => {
  expect(await secretCipherOf(keyringWith('v11', false), { usesSecretService: false })).toBeNull();
});

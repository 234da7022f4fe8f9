import { expect, it } from 'vitest';
import { type Keyring, secretCipherOf } from './sealing.ts';

/** Electron's newer calls, with the mark that Chromium puts before the data. */
const keyringWith = (mark: string, isAvailable = true): Keyring => ({
  isAsyncEncryptionAvailable: async () => isAvailable,
  encryptStringAsync: async (text) => Buffer.from(`${mark}${text}`),
  decryptStringAsync: async (sealed) => ({ result: sealed.toString().slice(mark.length), shouldReEncrypt: false }),
});

it("the desktop application encrypts and decrypts secrets with a system keyring that offers only Electron's async calls", async () => {
  const sealing = await secretCipherOf(keyringWith('v11'), { usesSecretService: true });
  expect(await sealing?.open(await sealing.seal('secret'))).toBe('secret');
});

it("Chromium's v10 encryption of secrets is refused on Linux, where it means a hard-coded key, but accepted elsewhere", async () => {
  expect(await secretCipherOf(keyringWith('v10'), { usesSecretService: true })).toBeNull();
  expect(await secretCipherOf(keyringWith('v10'), { usesSecretService: false })).not.toBeNull();
});

it('the desktop application does not encrypt secrets with a system keyring that is unavailable', async () => {
  expect(await secretCipherOf(keyringWith('v11', false), { usesSecretService: false })).toBeNull();
});

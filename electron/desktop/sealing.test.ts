import { expect, it } from 'vitest';
import { type Keyring, secretCipherOf } from './sealing.ts';

/** Electron's newer calls, with the mark that Chromium puts before the data. */
const keyringWith = (mark: string, isAvailable = true): Keyring => ({
  isAsyncEncryptionAvailable: async () => isAvailable,
  encryptStringAsync: async (text) => Buffer.from(`${mark}${text}`),
  decryptStringAsync: async (sealed) => ({ result: sealed.toString().slice(mark.length), shouldReEncrypt: false }),
});

it("secrets are sealed and opened with a keyring that has only Electron's async calls", async () => {
  const sealing = await secretCipherOf(keyringWith('v11'), { usesSecretService: true });
  expect(await sealing?.open(await sealing.seal('secret'))).toBe('secret');
});

it('a v10 keyring is refused on Linux, where it means a fixed key, but accepted elsewhere', async () => {
  expect(await secretCipherOf(keyringWith('v10'), { usesSecretService: true })).toBeNull();
  expect(await secretCipherOf(keyringWith('v10'), { usesSecretService: false })).not.toBeNull();
});

it('an unavailable keyring is not used to seal secrets', async () => {
  expect(await secretCipherOf(keyringWith('v11', false), { usesSecretService: false })).toBeNull();
});

import { Decrypter, generateHybridIdentity, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { expect, it } from 'vitest';
import { createAgeEncrypter } from './age-encrypter.ts';

it('a file that is age-encrypted to a post-quantum key and an X25519 key decrypts with either secret key', async () => {
  const identities = [await generateHybridIdentity(), await generateX25519Identity()];
  const encrypter = await createAgeEncrypter(await Promise.all(identities.map(identityToRecipient)));
  const file = await encrypter.encrypt('orders');
  for (const identity of identities) {
    const decrypter = new Decrypter();
    decrypter.addIdentity(identity);
    expect(await decrypter.decrypt(file, 'text')).toBe('orders');
  }
});

it('age encryption without a public key is refused', async () => {
  await expect((await createAgeEncrypter([])).encrypt('orders')).rejects.toThrow('no recipients');
});

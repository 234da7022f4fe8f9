/** Prepares the encryption of backups with age. The library is loaded on first use. */
import type { Encrypter, Recipient } from 'age-encryption';

/**
 * Throws if one of the public keys is invalid.
 *
 * The library refuses to mix post-quantum and other keys, because the file is only as strong as its weakest key. That would
 * stop a cluster's backups while its operator moves to a new kind of key, so all keys are passed as a single recipient.
 */
export async function createAgeEncrypter(publicKeys: readonly string[]): Promise<Encrypter> {
  const { Encrypter } = await import('age-encryption');
  const [parser, encrypter] = [new Encrypter(), new Encrypter()];
  for (const key of publicKeys) parser.addRecipient(key);
  // The library does not export the classes that parse keys.
  const recipients = parser['recipients'] as readonly Recipient[];
  if (recipients.length > 0)
    encrypter.addRecipient({
      wrapFileKey: async (key) => (await Promise.all(recipients.map(async (one) => one.wrapFileKey(key)))).flat(),
    });
  return encrypter;
}

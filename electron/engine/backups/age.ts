/** Encrypts and decrypts backups with age. The library is loaded on first use. */
import { createReadStream } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import type { Encrypter } from 'age-encryption';
import { createAgeEncrypter } from '../../../cluster-node/shared/formats/age-encrypter.ts';
import { FailureError } from '../state/failures/failure.ts';
import type { StoredCluster } from '../state/store/records.ts';
import { writeIntoFile } from './backup-place.ts';
import { badBackupError } from './file-chunks.ts';

export const AGE_MAGIC = Buffer.from('age-encryption.org/');

/** The public keys that a cluster's backups are set to be encrypted to. `clusters/` implements this. */
export type RecipientsOf = (cluster: StoredCluster) => Promise<readonly string[]>;

/** Throws FailureError `badInput`, for example if a key's checksum is wrong. */
export async function encrypterFor(recipients: readonly string[]): Promise<Encrypter> {
  for (const recipient of recipients)
    await createAgeEncrypter([recipient]).catch(() => {
      throw new FailureError({
        kind: 'badInput',
        message: `${recipient} is not an age public key.`,
        nextStep: 'Copy it again. `age-keygen -y FILE` prints it.',
      });
    });
  return createAgeEncrypter(recipients);
}

export interface ByteSink {
  write(bytes: Uint8Array): Promise<void>;
  end(): Promise<void>;
}

/** Appends to the file. No plaintext reaches the disk. */
export async function createEncryptingSink(file: FileHandle, recipients: readonly string[]): Promise<ByteSink> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const encrypted = await (await encrypterFor(recipients)).encrypt(readable);
  let failure: Error | null = null;
  const written = (async () => {
    // Keep reading after a failure, because `write` would otherwise wait forever.
    for await (const chunk of encrypted)
      if (!failure) await file.writeFile(chunk).catch((error: Error) => (failure = error));
  })();
  const writer = writable.getWriter();
  const check = () => (failure === null ? undefined : Promise.reject(failure));
  return {
    write: (bytes) => writer.write(bytes).then(check),
    end: () => Promise.all([writer.close(), written]).then(check),
  };
}

/** The secret keys in `identity` that belong to one of these public keys. */
export async function matchingSecretKeys(recipients: readonly string[], identity: string): Promise<string[]> {
  const { identityToRecipient } = await import('age-encryption');
  const keys: string[] = [];
  for (const key of secretKeysIn(identity))
    if (recipients.includes(await identityToRecipient(key).catch(() => ''))) keys.push(key);
  return keys;
}

export function secretKeysIn(identity: string): string[] {
  return identity.match(/AGE-SECRET-KEY-[A-Z0-9-]+/g) ?? [];
}

export function ageIdentityNeededError(name: string): FailureError {
  return new FailureError({
    kind: 'identityNeeded',
    message: `${name} is encrypted with age.`,
    nextStep:
      'Specify the secret key that it was encrypted to, or decrypt it with `age -d` first. Nothing was changed.',
  });
}

/** `identity`: the text of age's file of secret keys. Throws FailureError `identityNeeded`, `badBackup`, `fileNotWritten`. */
export async function decryptAgeFile(
  { path, name }: { path: string; name: string },
  { identity, to }: { identity: string; to: string },
): Promise<void> {
  const decrypter = new (await import('age-encryption')).Decrypter();
  const input = createReadStream(path);
  const open = async () => {
    for (const key of secretKeysIn(identity)) decrypter.addIdentity(key);
    return decrypter.decrypt(ReadableStream.from<Uint8Array>(input));
  };
  try {
    const plain = await open().catch(() => {
      // Discard the library's message, because it may quote the secret key.
      const message = `The specified secret key does not decrypt ${name}, or the beginning of that file is damaged.`;
      throw new FailureError({ ...ageIdentityNeededError(name).failure, message });
    });
    await writeIntoFile(to, (file) => pipeline(plain, file)).catch((cause: Error) => {
      if (cause instanceof FailureError) throw cause;
      throw badBackupError(name, `it is truncated or damaged, and cannot be decrypted: ${cause.message}`, cause);
    });
  } finally {
    input.destroy();
  }
}

/** Encrypts with the operating system's keyring, using Electron's newer API if available. Both APIs use the same data format. */
import type { SafeStorage } from 'electron';

export interface SecretCipher {
  seal(text: string): Promise<Buffer>;
  /** Rejects if the keyring no longer has the key. */
  open(sealed: Buffer): Promise<string>;
}

/** Electron 46 no longer has these calls, but a package can be built with an Electron that has no others. */
interface SyncKeyring {
  isEncryptionAvailable(): boolean;
  encryptString(text: string): Buffer;
  decryptString(sealed: Buffer): string;
}
type AsyncKeyring = Pick<SafeStorage, 'isAsyncEncryptionAvailable' | 'encryptStringAsync' | 'decryptStringAsync'>;
export type Keyring = SyncKeyring | AsyncKeyring;

/** The prefix of data that Chromium on Linux has encrypted with its publicly known key, because it found no keyring. */
const FIXED_KEY_MARK = 'v10';

/** null: the system offers no encryption that protects anything. */
export async function secretCipherOf(keyring: Keyring, { usesSecretService }: { usesSecretService: boolean }) {
  const sealing = 'encryptStringAsync' in keyring ? await newer(keyring) : older(keyring);
  if (sealing === null || !usesSecretService) return sealing;
  const sample = await sealing.seal('sample').catch(() => null);
  return sample === null || sample.toString('latin1').startsWith(FIXED_KEY_MARK) ? null : sealing;
}

async function newer(keyring: AsyncKeyring): Promise<SecretCipher | null> {
  if (!(await keyring.isAsyncEncryptionAvailable())) return null;
  return {
    seal: (text) => keyring.encryptStringAsync(text),
    open: async (sealed) => (await keyring.decryptStringAsync(sealed)).result,
  };
}

function older(keyring: SyncKeyring): SecretCipher | null {
  if (!keyring.isEncryptionAvailable()) return null;
  return { seal: async (text) => keyring.encryptString(text), open: async (sealed) => keyring.decryptString(sealed) };
}

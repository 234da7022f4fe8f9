/**
 * Passwords and passphrases for hosts, encrypted by the operating system (Keychain, DPAPI, Secret Service) in one file
 * of the state folder. Without such encryption nothing is stored.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { tryOrNull } from '../engine/state/basics/attempt.ts';
import { replaceFileSync } from '../engine/state/computer/private-files.ts';
import type { SecretCipher } from './sealing.ts';

const fileSchema = z.record(z.string(), z.string());

export class EncryptedSecretsFile {
  readonly #path: string;
  readonly #sealing: SecretCipher | null;

  constructor(path: string, sealing: SecretCipher | null) {
    this.#path = path;
    this.#sealing = sealing;
  }

  /** Whether the operating system offers encryption. Otherwise nothing is stored. */
  isSafe(): boolean {
    return this.#sealing !== null;
  }

  /** Returns null when nothing is stored or the keyring cannot decrypt it. */
  async get(hostId: string): Promise<string | null> {
    const sealed = this.#read()[hostId];
    if (sealed === undefined || this.#sealing === null) return null;
    return this.#sealing.open(Buffer.from(sealed, 'base64')).catch(() => null);
  }

  /** Throws when the operating system cannot encrypt. */
  async set(hostId: string, secret: string): Promise<void> {
    if (this.#sealing === null)
      throw new Error('this system offers no encryption for secrets, so the secret was not stored');
    const sealed = await this.#sealing.seal(secret);
    this.#write({ ...this.#read(), [hostId]: sealed.toString('base64') });
  }

  delete(hostId: string): void {
    const { [hostId]: _removed, ...rest } = this.#read();
    this.#write(rest);
  }

  #read(): Record<string, string> {
    // Missing or damaged: Synod asks for the secrets again, and the next one starts a new file.
    return tryOrNull(() => fileSchema.parse(JSON.parse(readFileSync(this.#path, 'utf8')))) ?? {};
  }

  #write(secrets: Record<string, string>): void {
    mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
    replaceFileSync(this.#path, JSON.stringify(secrets));
  }
}

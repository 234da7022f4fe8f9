/**
 * Opens private keys in all formats that ssh supports. ssh2 does not read PKCS #8 ("BEGIN PRIVATE KEY"), which clouds
 * and openssl use, or files with other text around the key. Those are converted in memory.
 */
import { createPrivateKey, type KeyObject, randomBytes } from 'node:crypto';
import ssh2 from 'ssh2';
import { decodeText } from '../../../../contract/basics/text-file.ts';
import { encodeSshWire } from '../basics/wire.ts';

/** `key`: text that ssh2 can read, with `passphrase` if it is encrypted. */
export type OpenedPrivateKey =
  | { readonly kind: 'open'; readonly key: Buffer; readonly passphrase: string | undefined }
  /** The passphrase is missing or wrong. */
  | { readonly kind: 'locked' }
  | { readonly kind: 'unusable'; readonly cause: Error };

export function openPrivateKey(file: Buffer, passphrase?: string): OpenedPrivateKey {
  // Removes the indentation of a key pasted from a ticket or YAML. PuTTY's format signs its text, so it is kept.
  const isPutty = file.includes('PuTTY-User-Key-File');
  const text = isPutty
    ? file
    : Buffer.from(
        decodeText(file)
          .replace(/^[^\S\n]+|(?<=\S)[^\S\n]+$/gm, '')
          .trimStart(),
      );
  const parsed = ssh2.utils.parseKey(text, passphrase);
  if (!(parsed instanceof Error))
    return parsed.isPrivateKey()
      ? { kind: 'open', key: text, passphrase }
      : { kind: 'unusable', cause: new Error('it is a public key') };
  if (/encrypted|passphrase/i.test(parsed.message)) return { kind: 'locked' };
  try {
    const key = createPrivateKey({ key: text, format: 'pem', ...(passphrase !== undefined && { passphrase }) });
    return { kind: 'open', key: forSsh2(key), passphrase: undefined };
  } catch (error) {
    const isLocked = /BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED/.test(text.toString('latin1'));
    return isLocked ? { kind: 'locked' } : { kind: 'unusable', cause: new Error(parsed.message, { cause: error }) };
  }
}

function forSsh2(key: KeyObject): Buffer {
  switch (key.asymmetricKeyType) {
    case 'rsa':
      return Buffer.from(key.export({ type: 'pkcs1', format: 'pem' }));
    case 'ec':
      return Buffer.from(key.export({ type: 'sec1', format: 'pem' }));
    case 'ed25519':
      return openSshFormOf(key);
    default:
      throw new TypeError(`SSH has no keys of the type ${key.asymmetricKeyType}`);
  }
}

/** Converts to OpenSSH's PROTOCOL.key, unencrypted. ssh2 reads Ed25519 keys only in this format. */
function openSshFormOf(key: KeyObject): Buffer {
  const { x = '', d = '' } = key.export({ format: 'jwk' });
  const [point, seed] = [Buffer.from(x, 'base64url'), Buffer.from(d, 'base64url')];
  const publicKey = encodeSshWire('ssh-ed25519', point);
  const check = randomBytes(4);
  const secret = Buffer.concat([check, check, publicKey, encodeSshWire(Buffer.concat([seed, point]), '')]);
  const padding = Buffer.from(Array.from({ length: (8 - (secret.length % 8)) % 8 }, (_, at) => at + 1));
  const fields = encodeSshWire('none', 'none', '', 1, publicKey, Buffer.concat([secret, padding]));
  const whole = Buffer.concat([Buffer.from('openssh-key-v1\0'), fields]);
  const lines = whole.toString('base64').match(/.{1,70}/g) ?? [];
  return Buffer.from(
    ['-----BEGIN OPENSSH PRIVATE KEY-----', ...lines, '-----END OPENSSH PRIVATE KEY-----', ''].join('\n'),
  );
}

import { generateKeyPairSync } from 'node:crypto';
import ssh2 from 'ssh2';
import { describe, expect, it } from 'vitest';
import { generateSshKeyPair } from './key-pair.ts';
import { openPrivateKey } from './private-key.ts';

const pairs = {
  rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }),
  ecdsa: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  ed25519: generateKeyPairSync('ed25519'),
};

describe.each(Object.entries(pairs))('an %s key in PKCS #8', (_type, { privateKey, publicKey }) => {
  const plain = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const locked = privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' });
  /** True if ssh2's signature with the opened key matches this key. */
  const signs = (text: string | Buffer, passphrase?: string) => {
    const opened = openPrivateKey(Buffer.from(text), passphrase);
    if (opened.kind !== 'open') return opened.kind;
    const key = ssh2.utils.parseKey(opened.key, opened.passphrase);
    if (key instanceof Error) throw key;
    const spki = publicKey.export({ type: 'spki', format: 'pem' });
    const isSame = key.getPublicPEM().replace(/\s/g, '') === spki.replace(/\s/g, '');
    return isSame && key.verify('data', key.sign('data'));
  };

  it('is read, also with CRLF line endings or leading bag attributes', () => {
    expect(signs(plain)).toBe(true);
    expect(signs(plain.replaceAll('\n', '\r\n'))).toBe(true);
    expect(signs(`Bag Attributes\n    friendlyName: cloud\n${plain}`)).toBe(true);
  });

  it('opens only with the right passphrase if it is encrypted', () => {
    expect(signs(locked)).toBe('locked');
    expect(signs(locked, 'wrong')).toBe('locked');
    expect(signs(locked, 'secret')).toBe(true);
  });
});

it('a public key or a malformed PEM is reported as an unusable private key', () => {
  const { public: text } = generateSshKeyPair();
  expect(openPrivateKey(Buffer.from(text)).kind).toBe('unusable');
  expect(openPrivateKey(Buffer.from('-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n')).kind).toBe(
    'unusable',
  );
});

it('an OpenSSH private key opens with a byte order mark, CRLF, UTF-16 or indentation', () => {
  const { private: text } = generateSshKeyPair();
  const windows = `\ufeff${text.replaceAll('\n', '\r\n')}`;
  for (const file of [
    Buffer.from(windows),
    Buffer.from(windows, 'utf16le'),
    Buffer.from(text.replace(/^(?=.)/gm, '  ')),
  ])
    expect(openPrivateKey(file)).toMatchObject({ kind: 'open', key: Buffer.from(text) });
});

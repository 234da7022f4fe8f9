/**
 * Encrypts a cluster's authority with a passphrase, to pass it to another console. scrypt makes guessing the
 * passphrase slow. AES-256-GCM encrypts the key, and also protects the unencrypted fields (cluster and certificate)
 * against changes.
 */
import { createCipheriv, createDecipheriv, createPrivateKey, randomBytes, scrypt, X509Certificate } from 'node:crypto';
import { promisify } from 'node:util';
import * as z from 'zod';
import { tryParseJson } from '../../../../../cluster-node/shared/contract/common/parse-json.ts';
import { clusterIdSchema, nameSchema } from '../../../../contract/model/model.ts';
import { splitPemCertificates, type KeyPair } from '../../../state/certificates/certificates.ts';
import type { IntermediateIssuer } from '../../../state/certificates/issuer.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { canonicalJson } from '../../install/plan/canonical-json.ts';

/** One guess takes 128 MiB of memory and most of a second. */
const COST = { cost: 2 ** 17, blockSize: 8, parallelization: 1 } as const;
const MAX_MEMORY_BYTES = 256 * 2 ** 20;
const KEY_BYTES = 32;

const openPartSchema = z.object({
  formatVersion: z.literal(1),
  what: z.literal('synod cluster authority'),
  clusterId: clusterIdSchema,
  name: nameSchema,
  /** Certificate as PEM. */
  certificate: z.string(),
  kdf: z.object({ name: z.literal('scrypt'), salt: z.base64(), ...costSchema() }),
  cipher: z.object({ name: z.literal('aes-256-gcm'), iv: z.base64() }),
});
const sealedSchema = openPartSchema.extend({ tag: z.base64(), sealedKey: z.base64() });

/** Only accepts the parameters of this version. Otherwise a file could demand a terabyte of memory. */
function costSchema() {
  return {
    cost: z.literal(COST.cost),
    blockSize: z.literal(COST.blockSize),
    parallelization: z.literal(COST.parallelization),
  };
}

export interface ExportedCa {
  readonly clusterId: string;
  readonly name: string;
  readonly pair: KeyPair;
  /** The cluster's intermediate CA. Its key and chain are stored after the CA key. */
  readonly issuer?: IntermediateIssuer | null;
}

/** Returns the text of the file. */
export async function encryptCaKeyFile(portable: ExportedCa, passphrase: string): Promise<string> {
  const { clusterId, name, pair, issuer } = portable;
  const secret = [pair.key, ...(issuer?.key ? [issuer.key, ...issuer.chain] : [])].join('');
  const salt = randomBytes(16);
  const iv = randomBytes(12);
  const open: z.infer<typeof openPartSchema> = {
    formatVersion: 1,
    what: 'synod cluster authority',
    clusterId,
    name,
    certificate: pair.certificate,
    kdf: { name: 'scrypt', salt: salt.toString('base64'), ...COST },
    cipher: { name: 'aes-256-gcm', iv: iv.toString('base64') },
  };
  const cipher = createCipheriv('aes-256-gcm', await keyFrom(passphrase, salt), iv);
  cipher.setAAD(Buffer.from(canonicalJson(open)));
  const sealedKey = Buffer.concat([cipher.update(secret, 'utf8'), cipher.final()]).toString('base64');
  return `${JSON.stringify({ ...open, tag: cipher.getAuthTag().toString('base64'), sealedKey }, null, 2)}\n`;
}

/** Throws FailureError `badKeyFile`, `wrongPassphrase`. */
export async function decryptCaKeyFile(text: string, passphrase: string): Promise<ExportedCa> {
  const sealed = tryParseJson(sealedSchema, text);
  if (sealed === null) throw badFile('it is not a key export, or it was exported by a later version');
  const { tag, sealedKey, ...open } = sealed;
  const key = await keyFrom(passphrase, Buffer.from(open.kdf.salt, 'base64'));
  const secret = unseal({ tag, sealedKey, open }, key);
  const [own = secret, ofIssuer] = secret.match(/-----BEGIN PRIVATE KEY-----[^-]+-----END PRIVATE KEY-----\n/g) ?? [];
  const pair = { certificate: open.certificate, key: own };
  if (!new X509Certificate(pair.certificate).checkPrivateKey(createPrivateKey(pair.key)))
    throw badFile('its key does not match its certificate');
  return {
    clusterId: open.clusterId,
    name: open.name,
    pair,
    ...(ofIssuer && { issuer: { chain: splitPemCertificates(secret), key: ofIssuer } }),
  };
}

function unseal(
  { tag, sealedKey, open }: { tag: string; sealedKey: string; open: z.infer<typeof openPartSchema> },
  key: Buffer,
): string {
  const decipher = createDecipheriv('aes-256-gcm', key, Buffer.from(open.cipher.iv, 'base64'));
  decipher.setAAD(Buffer.from(canonicalJson(open)));
  decipher.setAuthTag(Buffer.from(tag, 'base64'));
  try {
    return Buffer.concat([decipher.update(Buffer.from(sealedKey, 'base64')), decipher.final()]).toString('utf8');
  } catch (cause) {
    throw new FailureError(
      {
        kind: 'wrongPassphrase',
        message: 'The passphrase does not decrypt this file, or the file was changed.',
        nextStep: 'Try again with the passphrase that was chosen at export.',
      },
      { cause },
    );
  }
}

function keyFrom(passphrase: string, salt: Buffer): Promise<Buffer> {
  const derive = promisify<string, Buffer, number, object, Buffer>(scrypt);
  return derive(passphrase.normalize('NFC'), salt, KEY_BYTES, { ...COST, maxmem: MAX_MEMORY_BYTES });
}

function badFile(why: string): FailureError {
  return new FailureError({
    kind: 'badKeyFile',
    message: `This file cannot be used as a cluster's keys: ${why}.`,
    nextStep: 'Export the CA key again on the console that has it.',
  });
}

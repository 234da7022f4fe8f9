/**
 * Reads certificates and keys as authorities hand them out: PEM or DER, single or as PKCS #7, in any order, and inside
 * other text such as Vault's JSON.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { tryOrNull } from '../basics/attempt.ts';
import { FailureError } from '../failures/failure.ts';
import { loadX509 } from './certificates.ts';
import { derChildren, DER_TAG, parseDerValues, withoutTrailingBytes } from './der.ts';

const BLOCK = /-----BEGIN ([A-Z0-9 #]+)-----([\s\S]*?)-----END \1-----/g;
/** The bytes that follow the length in a PKCS #12 file: version 3, then a sequence. */
const PKCS12 = Buffer.from('02010330', 'hex');

interface Block {
  readonly label: string;
  readonly text: string;
  readonly der: Buffer;
}

export interface CertificatesAndKeys {
  /** As PEM, each once. */
  readonly certificates: readonly string[];
  readonly keys: readonly KeyObject[];
}

export function badCaError(message: string, nextStep: string): FailureError {
  return new FailureError({ kind: 'badCa', message: `${message} Nothing was changed.`, nextStep });
}

/** Keys are ignored. Throws FailureError `badCa`, also for a file without a certificate. */
export async function readCertificates(files: readonly string[]): Promise<readonly string[]> {
  return (await read(files, () => null)).certificates;
}

/** Throws FailureError `badCa`, `wrongPassphrase`. */
export function readCertificatesAndKeys(
  files: readonly string[],
  passphrase: string | null,
): Promise<CertificatesAndKeys> {
  return read(files, (block) => keyIn(block, passphrase));
}

async function read(files: readonly string[], keyOf: (block: Block) => KeyObject | null): Promise<CertificatesAndKeys> {
  const [certificates, keys] = [new Set<string>(), [] as KeyObject[]];
  for (const [at, file] of files.entries()) {
    const which = files.length === 1 ? 'The file' : `File ${at + 1} of ${files.length}`;
    let isUsed = false;
    for (const block of blocksIn(file)) {
      if (block.label === 'DER' && block.der.subarray(2, 10).includes(PKCS12))
        throw badCaError(
          `${which} is a PKCS #12 file.`,
          'Convert it with `openssl pkcs12 -in FILE.pfx -out FILE.pem`, and specify that file.',
        );
      const found = await certificatesOf(block);
      if (found.length === 0 && block.label === 'CERTIFICATE')
        throw badCaError(`${which} has a damaged certificate.`, 'Copy it again from its source.');
      const key = found.length === 0 ? keyOf(block) : null;
      for (const one of found) certificates.add(one);
      if (key !== null) keys.push(key);
      isUsed ||= found.length > 0 || key !== null;
    }
    if (!isUsed)
      throw badCaError(`${which} has no certificate that can be read.`, 'Specify files in PEM, DER or PKCS #7 format.');
  }
  return { certificates: [...certificates], keys };
}

function blocksIn(file: string): Block[] {
  const text = file.replace(/(\\r)?\\n/g, '\n').replace(/^[ \t]+|\r/gm, '');
  return [...text.matchAll(BLOCK)].map(([whole, label = '', body = '']) => ({
    label,
    text: `${whole}\n`,
    der: Buffer.from(body, 'base64'),
  }));
}

/** The label does not decide: Windows calls a PKCS #7 chain a certificate too. */
async function certificatesOf({ label, der }: Block): Promise<string[]> {
  if (label.endsWith('KEY')) return [];
  const { X509Certificates } = await loadX509();
  const pem = (raw: Uint8Array) => new X509Certificate(raw).toString();
  const single = tryOrNull(() => [pem(der)]);
  const chain = () =>
    Array.from(new X509Certificates(new Uint8Array(withoutTrailingBytes(der))), ({ rawData }) =>
      pem(Buffer.from(rawData)),
    );
  return single ?? tryOrNull(chain) ?? [];
}

function keyIn({ label, text, der }: Block, passphrase: string | null): KeyObject | null {
  const secret = { passphrase: passphrase ?? '' };
  if (label === 'DER') {
    const as = (type: 'pkcs8' | 'pkcs1' | 'sec1') =>
      tryOrNull(() => createPrivateKey({ key: der, format: 'der', type, ...secret }));
    const found = as('pkcs8') ?? as('pkcs1') ?? as('sec1');
    // Recognise an encrypted PKCS #8 key by its structure: an algorithm identifier followed by an octet string.
    const tags = tryOrNull(() => derChildren(parseDerValues(der)[0]).map(({ tag }) => tag));
    if (found === null && tags?.join() === [DER_TAG.sequence, DER_TAG.octets].join()) throw locked(passphrase);
    return found;
  }
  if (!label.endsWith('PRIVATE KEY')) return null;
  const key = tryOrNull(() => createPrivateKey({ key: text, ...secret }));
  if (key !== null) return key;
  if (!/^(-----BEGIN |Proc-Type: 4,)ENCRYPTED/m.test(text))
    throw badCaError('The key cannot be read.', 'Provide the key in PEM format, as written by `openssl pkey`.');
  throw locked(passphrase);
}

function locked(passphrase: string | null): FailureError {
  return new FailureError({
    kind: 'wrongPassphrase',
    message: passphrase === null ? 'The key is encrypted.' : 'The passphrase does not decrypt the key.',
    nextStep: "Try again with the key's passphrase.",
  });
}

/** "O=Example, CN=Issuing CA" */
export function certificateSubjectOf(certificate: string): string {
  return oneLineDistinguishedName(new X509Certificate(certificate).subject);
}

/** Despite its type, an empty name is undefined. */
export function oneLineDistinguishedName(name: string | undefined): string {
  return (name ?? '').replaceAll('\n', ', ');
}

export function isIssuedBy(certificate: string, authority: string): boolean {
  const [lower, upper] = [new X509Certificate(certificate), new X509Certificate(authority)];
  return lower.issuer === upper.subject && lower.verify(upper.publicKey);
}

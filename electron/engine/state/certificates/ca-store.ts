/**
 * The intermediates that this console keeps for its clusters: `cas/<name>.json` in the state folder (0600). An
 * intermediate with an empty chain is waiting for its signing request to be answered.
 */
import { createPrivateKey, createPublicKey, generateKeyPair, type KeyObject } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { CaImportRequest, CaCsrRequest, StoredCa } from '../../../contract/changes/cas.ts';
import { writeDurably } from '../computer/private-files.ts';
import { FailureError } from '../failures/failure.ts';
import { badCaError, readCertificatesAndKeys } from './ca-files.ts';
import { loadX509, signingKeysOf } from './certificates.ts';
import {
  firstCertificateOf,
  type IntermediateIssuer,
  findIssuer,
  intermediateIssuerSchema,
  issuerViewOf,
} from './issuer.ts';
import { isMatchingKeyPair } from './validity.ts';

const RSA_BITS = 3072;

export class CaStore {
  readonly #dir: string;
  readonly #clock: () => number;

  constructor(options: { dir: string; clock: () => number }) {
    this.#dir = options.dir;
    this.#clock = options.clock;
  }

  list(): StoredCa[] {
    return this.#all().map(([name, kept]) => ({ name, signed: kept.chain.length === 0 ? null : issuerViewOf(kept) }));
  }

  /** Throws FailureError `notFound`. */
  get(name: string): IntermediateIssuer {
    const kept = this.#all().find(([one]) => one === name)?.[1];
    if (kept !== undefined && kept.chain.length > 0) return kept;
    throw new FailureError({
      kind: 'notFound',
      message: kept
        ? `No certificate has been imported for the signing request ${name} yet.`
        : `This console has no intermediate ${name}.`,
      nextStep: kept ? 'Have the request signed, and import the certificate with its chain.' : 'Import it first.',
      remedies: [{ kind: 'importCa', ca: name }],
    });
  }

  /** The name under which this certificate is kept. */
  nameOf(certificate: string): string | null {
    return this.#all().find(([, kept]) => firstCertificateOf(kept) === certificate)?.[0] ?? null;
  }

  keyOf(certificate: string): string | null {
    return this.#all().find(([, { key }]) => isMatchingKeyPair({ certificate, key: key ?? '' }))?.[1].key ?? null;
  }

  /** Returns the request as PEM. Throws FailureError `badCa`. */
  async request({ name, subject, keyType }: CaCsrRequest): Promise<string> {
    const x509 = await loadX509();
    const parts = namePartsOf(subject ?? `CN=Synod ${name}`);
    const before = this.#read(name);
    const key = before?.key ? createPrivateKey(before.key) : await newKey(keyType);
    if (key.asymmetricKeyType !== 'rsa' && keyType === 'rsa') throw taken(name, 'a key that is not RSA');
    const { algorithm, keys } = await signingKeysOf(key);
    const request = await x509.Pkcs10CertificateRequestGenerator.create({
      name: parts,
      keys,
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      ],
    });
    if (before === null) await this.#write(name, { chain: [], key: pemOf(key) });
    return `${request.toString('pem').trim()}\n`;
  }

  /** An existing name keeps its key and gets a new certificate. Throws FailureError `badCa`, `wrongPassphrase`. */
  async add({ name, files, passphrase }: CaImportRequest): Promise<StoredCa> {
    const { certificates, keys } = await readCertificatesAndKeys(files, passphrase);
    const before = this.#read(name)?.key;
    const [given, ...others] = keys;
    if (others.some((one) => given && !isSameKey(one, given)))
      throw badCaError('The files contain several keys.', "Specify only the intermediate's key.");
    if (before && given && !isSameKey(given, createPrivateKey(before))) throw taken(name, 'another key');
    const key = before ?? (given && pemOf(given));
    if (key === undefined)
      throw badCaError(
        `The files contain no key, and this console has not created a signing request for ${name}.`,
        "Specify the intermediate's key too, or use the name of the request.",
      );
    const issuer = await findIssuer(certificates, { key, nowUnixMs: this.#clock() });
    await this.#write(name, issuer);
    return { name, signed: issuerViewOf(issuer) };
  }

  /** Throws FailureError `notFound`. */
  async remove(name: string): Promise<void> {
    if (!existsSync(this.#path(name))) this.get(name);
    await rm(this.#path(name));
  }

  #path(name: string): string {
    return join(this.#dir, `${name}.json`);
  }

  #all(): [name: string, kept: IntermediateIssuer][] {
    const files = existsSync(this.#dir) ? readdirSync(this.#dir).sort() : [];
    return files.flatMap((file): [string, IntermediateIssuer][] => {
      const name = file.slice(0, -'.json'.length);
      const kept = file.endsWith('.json') ? this.#read(name) : null;
      return kept === null ? [] : [[name, kept]];
    });
  }

  #read(name: string): IntermediateIssuer | null {
    return existsSync(this.#path(name)) ? parseIssuer(this.#path(name), readFileSync(this.#path(name), 'utf8')) : null;
  }

  async #write(name: string, issuer: IntermediateIssuer): Promise<void> {
    await mkdir(this.#dir, { recursive: true, mode: 0o700 });
    await writeDurably(this.#path(name), `${JSON.stringify(issuer)}\n`);
  }
}

/** Throws FailureError `badCa`, without the parser's message, which may quote the key. */
export function parseIssuer(path: string, text: string): IntermediateIssuer | null {
  try {
    return intermediateIssuerSchema.nullable().parse(JSON.parse(text));
  } catch {
    throw badCaError(`${path} is damaged.`, 'Restore it from a copy of the state directory, or delete it.');
  }
}

function taken(name: string, what: string): FailureError {
  return badCaError(
    `This console already has ${name}, with ${what}.`,
    'Choose another name, or remove the existing intermediate first.',
  );
}

function pemOf(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' });
}

function isSameKey(one: KeyObject, other: KeyObject): boolean {
  return createPublicKey(one).equals(createPublicKey(other));
}

async function newKey(type: CaCsrRequest['keyType']): Promise<KeyObject> {
  const generate = promisify(generateKeyPair);
  const pair =
    type === 'rsa' ? generate('rsa', { modulusLength: RSA_BITS }) : generate('ec', { namedCurve: 'prime256v1' });
  return (await pair).privateKey;
}

const FIELDS = ['C', 'ST', 'L', 'O', 'OU', 'DC', 'CN'];

/** A separator counts only before the next field, so "O=Example, Inc." is one value. */
function namePartsOf(subject: string): Record<string, string[]>[] {
  const parts = subject.replace(/^\s*\//, '').split(/\s*[,/]\s*(?=\w+\s*=)/);
  return parts.map((part) => {
    const [, field = '', value = ''] = /^\s*(\w+)\s*=\s*(\S.*?)\s*$/.exec(part) ?? [];
    if (FIELDS.includes(field.toUpperCase())) return { [field.toUpperCase()]: [value] };
    throw badCaError(
      `"${part}" is not a valid part of a subject.`,
      `Use the form "O=Example, CN=Orders CA", with the fields ${FIELDS.join(', ')}.`,
    );
  });
}

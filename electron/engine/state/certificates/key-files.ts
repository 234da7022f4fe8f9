/**
 * Stores certificates and keys as `<name>.pem` and `<name>.key` (folders 0700, files 0600). Each file is written
 * atomically, even if the power fails. The key is always written and moved before its certificate. So there is never
 * a certificate without its key.
 */

import { mkdir, readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { decodeText } from '../../../contract/basics/text-file.ts';
import { syncFolder, writeDurably } from '../computer/private-files.ts';
import { splitPemCertificates, type KeyPair } from './certificates.ts';

export const CA_KEY_PAIR_NAME = 'ca';

/** The certificates in `ca.pem` of these folders, each once. */
export async function loadCaCertificates(folders: readonly string[]): Promise<string[]> {
  const texts = await Promise.all(folders.map((folder) => loadCertificate([folder], CA_KEY_PAIR_NAME)));
  return [...new Set(texts.flatMap((text) => splitPemCertificates(text ?? '')))];
}

/** Names of the certificates in a folder, which may be missing. */
export async function keyPairNamesIn(folder: string): Promise<string[]> {
  const files = await readdir(folder).catch(noneOf);
  return files.filter((file) => file.endsWith('.pem')).map((file) => file.slice(0, -'.pem'.length));
}

/** Reads each of the two files from the first folder that has it. null: no folder has the certificate. */
export async function loadKeyPair(folders: readonly string[], name: string): Promise<KeyPair | null> {
  const certificate = await readFirst(folders, `${name}.pem`);
  if (certificate === null) return null;
  const key = await readFirst(folders, `${name}.key`);
  if (key === null) throw new Error(`${name}.key is missing next to ${name}.pem in ${formatList(folders)}`);
  return { certificate, key };
}

/** Reads only the certificate. Its key may be elsewhere. */
export function loadCertificate(folders: readonly string[], name: string): Promise<string | null> {
  return readFirst(folders, `${name}.pem`);
}

export function loadPrivateKey(folders: readonly string[], name: string): Promise<string | null> {
  return readFirst(folders, `${name}.key`);
}

export async function saveKeyPair(folder: string, name: string, pair: KeyPair): Promise<KeyPair> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writeDurably(join(folder, `${name}.key`), pair.key);
  await writeDurably(join(folder, `${name}.pem`), pair.certificate);
  return pair;
}

/** Moves all pairs to `to`, and replaces pairs with the same name. Can be repeated after an interruption. */
export async function moveKeyPairs(from: string, to: string): Promise<void> {
  const names = (await readdir(from).catch(noneOf)).filter((file) => /\.(key|pem)$/.test(file));
  const keysFirst = names.toSorted((a, b) => Number(b.endsWith('.key')) - Number(a.endsWith('.key')));
  for (const file of keysFirst) await rename(join(from, file), join(to, file));
  if (names.length > 0) await syncFolder(to);
}

/** null: the file does not exist. */
export function readTextIfExists(path: string): Promise<string | null> {
  return readFile(path).then(decodeText, (error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw error;
  });
}

async function readFirst(folders: readonly string[], file: string): Promise<string | null> {
  for (const folder of folders) {
    const text = await readTextIfExists(join(folder, file));
    if (text !== null) return text;
  }
  return null;
}

function noneOf(error: NodeJS.ErrnoException): string[] {
  if (error.code === 'ENOENT') return [];
  throw error;
}

/**
 * The certificates that clients use: `operator` in the folder of a cluster's keys, and one for each user in `users/`.
 * `replaced/` keeps those that were there before, without their keys: they stay valid, and may have to be revoked.
 */
import { X509Certificate } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  isCertificateRevoked,
  lastCommonName,
  normalizeCertificateSerial,
  type RevokedCertificate,
} from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import type { IssuedCertificate } from '../../../contract/changes/cas.ts';
import { tryOrNull } from '../basics/attempt.ts';
import { writeDurably } from '../computer/private-files.ts';
import { issueCertificate, type KeyPair, userLeafRequest } from './certificates.ts';
import { loadCertificate, loadPrivateKey, keyPairNamesIn, saveKeyPair } from './key-files.ts';
import { certificateExpiry, isDueForRenewal, isMatchingKeyPair, isSignedBy } from './validity.ts';

export const OPERATOR_KEY_PAIR_NAME = 'operator';
export const USER_CERTIFICATES_FOLDER = 'users';
const REPLACED = 'replaced';

interface PairPath {
  readonly folder: string;
  readonly name: string;
}

export interface ClientCertificateRenewal {
  readonly authority: KeyPair;
  readonly nowUnixMs: number;
  /** Also renew the certificates that are still valid and not yet due. */
  readonly all: boolean;
}

/**
 * Replaces, at the same paths, the certificates that are due, damaged or of another authority. Returns the paths of the
 * new ones.
 */
export async function renewClientCertificates(
  dir: string,
  { authority, nowUnixMs, all }: ClientCertificateRenewal,
): Promise<string[]> {
  const renewed: string[] = [];
  for (const { folder, name } of await pathsIn(dir)) {
    const certificate = (await loadCertificate([folder], name)) ?? '';
    const isWhole = isMatchingKeyPair({ certificate, key: (await loadPrivateKey([folder], name)) ?? '' });
    if (!all && isWhole && isSignedBy(certificate, authority.certificate) && !isDueForRenewal(certificate, nowUnixMs))
      continue;
    await replaceClientKeyPair(
      dir,
      { folder, name },
      await issueCertificate(authority, userLeafRequest(name), nowUnixMs),
    );
    renewed.push(join(folder, `${name}.pem`));
  }
  return renewed;
}

export async function replaceClientKeyPair(dir: string, path: PairPath, pair: KeyPair): Promise<void> {
  await keepAsReplaced(dir, path);
  await saveKeyPair(path.folder, path.name, pair);
}

/** Copies the clients' certificates, without their keys, to another cluster's folder. */
export async function keepClientCertificates(from: string, to: string): Promise<void> {
  for (const path of await allPathsIn(from)) await keepAsReplaced(to, path);
}

async function keepAsReplaced(dir: string, path: PairPath): Promise<void> {
  const found = await readAt(path);
  if (found === null) return;
  await mkdir(join(dir, REPLACED), { recursive: true, mode: 0o700 });
  await writeDurably(join(dir, REPLACED, `${found.serialNumber}.pem`), found.toString());
}

export interface IssuedClientCertificate extends IssuedCertificate {
  readonly certificate: string;
  readonly isLatest: boolean;
}

/** The certificates of this folder and of the `others` that the nodes admit now, by name, the newest first. */
export async function listClientCertificates(
  dir: string,
  at: {
    authorities: readonly string[];
    revoked: readonly RevokedCertificate[];
    others: readonly string[];
    nowUnixMs: number;
  },
): Promise<IssuedClientCertificate[]> {
  const [paths, latest] = [await Promise.all([...at.others, dir].map(allPathsIn)), await pathsIn(dir)];
  const isLatest = ({ folder }: PairPath) => latest.some((one) => one.folder === folder);
  const bySerial = new Map<string, IssuedClientCertificate>();
  for (const path of paths.flat()) {
    const found = await readAt(path);
    if (found === null || isCertificateRevoked(at.revoked, found)) continue;
    const [certificate, serial] = [found.toString(), normalizeCertificateSerial(found.serialNumber)];
    const [name, untilUnixMs] = [commonNameOf(certificate) ?? '', certificateExpiry(certificate)];
    if (untilUnixMs > at.nowUnixMs && at.authorities.some((one) => isSignedBy(certificate, one)))
      bySerial.set(serial, { certificate, serial, name, untilUnixMs, isLatest: isLatest(path) });
  }
  return [...bySerial.values()].sort(
    (a, b) => a.name.localeCompare(b.name) || Number(b.isLatest) - Number(a.isLatest) || b.untilUnixMs - a.untilUnixMs,
  );
}

/** Deletes the files of revoked certificates, so that nobody hands them out or renews them. */
export async function deleteRevokedCertificates(dir: string, revoked: readonly RevokedCertificate[]): Promise<void> {
  for (const path of await pathsIn(dir)) {
    const found = await readAt(path);
    if (found === null || !isCertificateRevoked(revoked, found)) continue;
    for (const end of ['pem', 'key']) await rm(join(path.folder, `${path.name}.${end}`), { force: true });
  }
}

export function commonNameOf(certificate: string): string | null {
  return lastCommonName(new X509Certificate(certificate).subject) ?? null;
}

async function pathsIn(dir: string): Promise<PairPath[]> {
  return [{ folder: dir, name: OPERATOR_KEY_PAIR_NAME }, ...(await pathsOf(join(dir, USER_CERTIFICATES_FOLDER)))];
}

async function allPathsIn(dir: string): Promise<PairPath[]> {
  return [...(await pathsOf(join(dir, REPLACED))), ...(await pathsIn(dir))];
}

async function pathsOf(folder: string): Promise<PairPath[]> {
  return (await keyPairNamesIn(folder)).map((name) => ({ folder, name }));
}

/** null: it is missing or damaged. */
async function readAt({ folder, name }: PairPath): Promise<X509Certificate | null> {
  const text = await loadCertificate([folder], name);
  return tryOrNull(() => new X509Certificate(text ?? ''));
}

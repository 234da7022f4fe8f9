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
  const before = await readAt(path);
  if (before !== null) {
    await mkdir(join(dir, REPLACED), { recursive: true, mode: 0o700 });
    await writeDurably(join(dir, REPLACED, `${before.serialNumber}.pem`), before.toString());
  }
  await saveKeyPair(path.folder, path.name, pair);
}

export interface IssuedClientCertificate extends IssuedCertificate {
  readonly certificate: string;
  readonly isLatest: boolean;
}

/** The certificates of this folder that the nodes admit now, by name, the newest first. */
export async function listClientCertificates(
  dir: string,
  at: { authorities: readonly string[]; revoked: readonly RevokedCertificate[]; nowUnixMs: number },
): Promise<IssuedClientCertificate[]> {
  const replaced = join(dir, REPLACED);
  const bySerial = new Map<string, IssuedClientCertificate>();
  for (const path of [...(await pathsOf(replaced)), ...(await pathsIn(dir))]) {
    const found = await readAt(path);
    if (found === null || isCertificateRevoked(at.revoked, found)) continue;
    const [certificate, serial] = [found.toString(), normalizeCertificateSerial(found.serialNumber)];
    const [name, untilUnixMs] = [commonNameOf(certificate) ?? '', certificateExpiry(certificate)];
    if (untilUnixMs > at.nowUnixMs && at.authorities.some((one) => isSignedBy(certificate, one)))
      bySerial.set(serial, { certificate, serial, name, untilUnixMs, isLatest: path.folder !== replaced });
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

async function pathsOf(folder: string): Promise<PairPath[]> {
  return (await keyPairNamesIn(folder)).map((name) => ({ folder, name }));
}

/** null: it is missing or damaged. */
async function readAt({ folder, name }: PairPath): Promise<X509Certificate | null> {
  const text = await loadCertificate([folder], name);
  return tryOrNull(() => new X509Certificate(text ?? ''));
}

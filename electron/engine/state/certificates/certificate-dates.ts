/** When a cluster's certificates expire, and what is unfinished about its keys. Read from the files on this computer. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../contract/model/certificates.ts';
import { tryOrNull } from '../basics/attempt.ts';
import { type Advice, advice } from '../failures/pure/advice.ts';
import { splitPemCertificates } from './certificates.ts';
import { readTlsKeyMetadata } from './key-notes.ts';
import {
  canRevertRotation,
  CA_ROTATION_FILE,
  type CaRotation,
  caRotationSchema,
  isFinishingRotation,
} from './key-rotation.ts';
import { type AuthorityAfterAbandon, type ClusterTlsKeysState, unfinishedRotationAdvice } from './pure/keys-state.ts';
import { certificateExpiry, isMatchingKeyPair, isValidAt } from './validity.ts';

/** A folder that changed this recently may change again without a new modification time. */
const SETTLED_AFTER_MS = 100;

interface Known {
  readonly expireAtUnixMs: number;
  readonly keys: ClusterTlsKeysState;
}

export class CertificateDates {
  readonly #clustersDir: string;
  readonly #known = new Map<string, { readonly changedAtMs: number; readonly known: Known | null }>();

  constructor(options: { clustersDir: string }) {
    this.#clustersDir = options.clustersDir;
  }

  /**
   * When the first certificate expires, in milliseconds since 1970. null: there are no certificates yet, or they
   * cannot be read.
   */
  expireAtUnixMs(clusterId: string): number | null {
    return this.#of(clusterId)?.expireAtUnixMs ?? null;
  }

  /** null as for `expireAtUnixMs`. */
  keysState(clusterId: string): ClusterTlsKeysState | null {
    return this.#of(clusterId)?.keys ?? null;
  }

  /** Files are replaced by renaming, so each change shows in the folder's time. */
  #of(clusterId: string): Known | null {
    const folder = join(this.#clustersDir, clusterId);
    const changedAtMs = statSync(folder, { throwIfNoEntry: false })?.mtimeMs;
    if (changedAtMs === undefined) return null;
    const before = this.#known.get(clusterId);
    if (before?.changedAtMs === changedAtMs) return before.known;
    const isSettled = Math.abs(Date.now() - changedAtMs) > SETTLED_AFTER_MS;
    const known = tryOrNull(() => knownIn(folder));
    if (isSettled) this.#known.set(clusterId, { changedAtMs, known });
    return known;
  }
}

/** Throws if a file cannot be read. */
function knownIn(folder: string): Known | null {
  const files = readdirSync(folder);
  const read = (name: string) => (files.includes(name) ? readFileSync(join(folder, name), 'utf8') : '');
  const authorities = splitPemCertificates(read('ca.pem'));
  if (authorities.length === 0) return null;
  const own = authorities.find((certificate) => isMatchingKeyPair({ certificate, key: read('ca.key') }));
  const rotation = files.includes(CA_ROTATION_FILE) ? caRotationSchema.parse(JSON.parse(read(CA_ROTATION_FILE))) : null;
  const { copied, leftOut } = readTlsKeyMetadata(folder);
  const isSuperseded = authorities.length > 1 && own !== authorities.at(-1) && !rotation?.authority;
  const replacing = rotation?.phase === 'handOut' ? 'paused' : 'interrupted';
  const keepsFormer = own !== undefined && authorities.length > 1 ? 'keepsFormer' : null;
  const ends = files
    .filter((name) => name.endsWith('.pem'))
    .map((name) => ({ name, end: tryOrNull(() => certificateExpiry(read(name))) }));
  const damaged = ends.flatMap(({ name, end }) => (end === null ? join(folder, name) : []));
  return {
    expireAtUnixMs: Math.min(...ends.flatMap(({ end }) => end ?? [])),
    keys: {
      authorityKey: own === undefined || isSuperseded ? 'missing' : own === copied ? 'copied' : 'onlyHere',
      replacement: isSuperseded ? 'superseded' : rotation === null ? keepsFormer : replacing,
      leftOut,
      newestSinceUnixMs: Math.max(...authorities.map((one) => new X509Certificate(one).validFromDate.getTime())),
      ...(rotation && { ifAbandoned: ifAbandoned(rotation, { folder, own }) }),
      ...(isFinishingRotation(rotation) && { isFinishing: true }),
      ...(damaged.length > 0 && { damaged }),
    },
  };
}

function ifAbandoned(
  rotation: CaRotation,
  { folder, own }: { folder: string; own: string | undefined },
): AuthorityAfterAbandon {
  if (!rotation.authority) return 'sameAuthority';
  const next = join(folder, 'next');
  const issued = existsSync(next) ? readdirSync(next) : [];
  const isOldValid = own !== undefined && isValidAt(own, Date.now());
  return canRevertRotation(rotation, { issued, isOldValid }) ? 'oldAuthority' : 'newAuthority';
}

/** For a plan: one sentence for each thing to do about the certificates. */
export function certificateWarnings(
  cluster: { readonly name: string; readonly clusterId: string },
  at: { readonly dates: CertificateDates; readonly nowUnixMs: number },
): Advice[] {
  const expireAtUnixMs = at.dates.expireAtUnixMs(cluster.clusterId);
  const keys = at.dates.keysState(cluster.clusterId);
  // The plan itself delivers certificates to the nodes that were skipped.
  const warnings = unfinishedRotationAdvice({ cluster, keys, members: [] });
  if (expireAtUnixMs === null || expireAtUnixMs - at.nowUnixMs >= RENEW_CERTIFICATES_BEFORE_MS) return warnings;
  const date = new Date(expireAtUnixMs).toISOString().slice(0, 10);
  const verb = expireAtUnixMs < at.nowUnixMs ? 'expired' : 'expires';
  const text = `The first of the cluster's certificates ${verb} on ${date}. Replace them.`;
  return [...warnings, advice(text, { kind: 'rotateCertificates', cluster: cluster.name })];
}

/** When the certificates of a cluster expire, and what to do about it. Read from the files on the engine's computer. */
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../contract/certificates.ts';
import { type Remedy } from '../../contract/remedies.ts';
import { type Advice, advice } from '../status/advice.ts';
import type { KeyRotation } from './key-rotation.ts';

/** How long the dates are cached. */
const KNOWN_FOR_MS = 60_000;

export class CertificateDates {
  readonly #clustersDir: string;
  readonly #clock: () => number;
  readonly #known = new Map<string, { readonly atUnixMs: number; readonly expireAtUnixMs: number | null }>();

  constructor(options: { clustersDir: string; clock: () => number }) {
    this.#clustersDir = options.clustersDir;
    this.#clock = options.clock;
  }

  /**
   * When the first certificate expires, in milliseconds since 1970. null: there are no certificates yet, or they
   * cannot be read.
   */
  expireAtUnixMs(clusterId: string): number | null {
    const known = this.#known.get(clusterId);
    const nowUnixMs = this.#clock();
    if (known !== undefined && Math.abs(nowUnixMs - known.atUnixMs) < KNOWN_FOR_MS) return known.expireAtUnixMs;
    const expireAtUnixMs = firstExpiry(join(this.#clustersDir, clusterId));
    this.#known.set(clusterId, { atUnixMs: nowUnixMs, expireAtUnixMs });
    return expireAtUnixMs;
  }
}

function firstExpiry(folder: string): number | null {
  try {
    const files = readdirSync(folder).filter((name) => name.endsWith('.pem'));
    const dates = files.map((name) => new X509Certificate(readFileSync(join(folder, name))).validToDate.getTime());
    return dates.length === 0 ? null : Math.min(...dates);
  } catch {
    return null;
  }
}

/** For a plan: one sentence for each thing to do about the certificates. */
export async function certificateWarnings(
  cluster: { readonly name: string; readonly clusterId: string },
  at: { readonly dates: CertificateDates; readonly rotation: KeyRotation; readonly nowUnixMs: number },
): Promise<Advice[]> {
  const rotate: Remedy = { kind: 'rotateCertificates', cluster: cluster.name };
  const rotation = await at.rotation.current();
  const expireAtUnixMs = at.dates.expireAtUnixMs(cluster.clusterId);
  const warnings: Advice[] = [];
  if (rotation !== null)
    warnings.push(
      advice(`The replacement of its certificates is not finished (${rotation.phase}). Continue it.`, rotate),
    );
  if (expireAtUnixMs !== null && expireAtUnixMs - at.nowUnixMs < RENEW_CERTIFICATES_BEFORE_MS) {
    const date = new Date(expireAtUnixMs).toISOString().slice(0, 10);
    const verb = expireAtUnixMs < at.nowUnixMs ? 'expired' : 'expires';
    warnings.push(advice(`The first of its certificates ${verb} on ${date}. Replace them.`, rotate));
  }
  return warnings;
}

/** Tracks the certificates that clients present, so that the node can warn before one expires. */
import { type ExpiringCertificate, mostUrgentCertificates } from '../../../shared/contract/clients/serving.ts';
import { RENEW_CERTIFICATES_BEFORE_MS } from '../../../shared/contract/common/conditions.ts';
import { type CertificateInUse, RECENT_CLIENT_MS } from '../../../shared/contract/clients/needs.ts';

/** How long a certificate counts as in use after its last connection. This covers a daily job. */
const REMEMBER_MS = 25 * 3_600_000;
/** Replaces `REMEMBER_MS` once a newer certificate of that name appears, possibly from another client instance. */
const REMEMBER_REPLACED_MS = 15 * 60_000;
const MAX_CERTIFICATES = 1024;

export interface CertificateValidity {
  readonly expiresAtUnixMs: number;
  /** When the certificate should have been renewed. */
  readonly dueAtUnixMs: number;
  readonly isOfCa: boolean;
  /** Connections routinely outlive the certificate, so only a new handshake shows that it was not renewed. */
  readonly isShortLived: boolean;
  /** The certificates by which the client is admitted. */
  readonly chain?: CertificateInUse['chain'];
}

interface Presented extends Pick<ExpiringCertificate, 'name' | 'address' | 'serial'> {
  /** Identifies the certificate and the chain that came with it. */
  readonly fingerprint: string;
  /** Returns null once the certificate is revoked or no longer trusted. */
  readonly validity: () => CertificateValidity | null;
}

interface Entry {
  presented: Presented;
  validity: CertificateValidity;
  connections: number;
  presentedAtUnixMs: number;
  closedAtUnixMs: number;
  rememberMs: number;
  /** The certificate was presented again after a newer one, so several clients have this name. */
  isShared: boolean;
}

export class PresentedCertificates {
  readonly #entries = new Map<string, Entry>();
  readonly #nowUnixMs: () => number;

  constructor(nowUnixMs = () => Date.now()) {
    this.#nowUnixMs = nowUnixMs;
  }

  /** Call the returned function when the connection has closed. */
  connected(presented: Presented): () => void {
    const entry = this.#entries.get(presented.fingerprint) ?? this.#add(presented);
    if (entry === null) return () => {};
    entry.presented = presented;
    entry.connections += 1;
    entry.presentedAtUnixMs = this.#nowUnixMs();
    entry.isShared ||= entry.rememberMs < REMEMBER_MS;
    entry.rememberMs = REMEMBER_MS;
    for (const old of this.#entries.values()) {
      if (old.presented.name !== presented.name || old.validity.expiresAtUnixMs >= entry.validity.expiresAtUnixMs)
        continue;
      const isSameClient = old.presented.address === presented.address && !old.isShared;
      old.rememberMs = Math.min(old.rememberMs, isSameClient ? 0 : REMEMBER_REPLACED_MS);
    }
    return () => {
      entry.connections -= 1;
      entry.closedAtUnixMs = this.#nowUnixMs();
    };
  }

  onTrustChanged(): void {
    for (const [fingerprint, entry] of this.#entries) {
      const validity = entry.presented.validity();
      if (validity === null) this.#entries.delete(fingerprint);
      else entry.validity = validity;
    }
  }

  /** Also forgets the certificates that are no longer in use. */
  expiring(): ExpiringCertificate[] {
    const nowUnixMs = this.#nowUnixMs();
    const found: ExpiringCertificate[] = [];
    for (const [fingerprint, entry] of this.#entries) {
      const unusedMs = entry.connections > 0 ? -1 : Math.max(0, nowUnixMs - entry.closedAtUnixMs);
      if (unusedMs >= REMEMBER_MS) this.#entries.delete(fingerprint);
      const { expiresAtUnixMs, isOfCa } = entry.validity;
      if (unusedMs >= entry.rememberMs || expiresAtUnixMs - nowUnixMs > RENEW_CERTIFICATES_BEFORE_MS) continue;
      const isDue = nowUnixMs >= warnsAt(entry);
      const { name, address, serial } = entry.presented;
      if (isDue || expiresAtUnixMs > nowUnixMs) found.push({ name, address, serial, expiresAtUnixMs, isOfCa, isDue });
    }
    return mostUrgentCertificates(found);
  }

  inUse(): CertificateInUse[] {
    const fromUnixMs = this.#nowUnixMs() - RECENT_CLIENT_MS;
    return [...this.#entries.values()]
      .filter(({ connections, closedAtUnixMs }) => connections > 0 || closedAtUnixMs > fromUnixMs)
      .map(({ presented: { name, address }, connections, validity: { chain = [] } }) => ({
        name,
        address,
        isConnected: connections > 0,
        chain,
      }));
  }

  #add(presented: Presented): Entry | null {
    const validity = presented.validity();
    if (validity === null) return null;
    if (this.#entries.size >= MAX_CERTIFICATES) {
      const [leastUrgent] = [...this.#entries].reduce((a, b) => (warnsAt(b[1]) > warnsAt(a[1]) ? b : a));
      this.#entries.delete(leastUrgent);
    }
    const entry = {
      presented,
      validity,
      connections: 0,
      presentedAtUnixMs: 0,
      closedAtUnixMs: 0,
      rememberMs: REMEMBER_MS,
      isShared: false,
    };
    this.#entries.set(presented.fingerprint, entry);
    return entry;
  }
}

/** The time from which this certificate causes a warning, unless it is presented again. */
function warnsAt({ validity: { isShortLived, dueAtUnixMs }, presentedAtUnixMs }: Entry): number {
  return isShortLived && presentedAtUnixMs < dueAtUnixMs ? Infinity : dueAtUnixMs;
}

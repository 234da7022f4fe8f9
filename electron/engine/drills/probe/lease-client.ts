/**
 * Holds leases and renews them late, each time through the next node. A lease must last for its TTL from when its last
 * acknowledged renewal was sent. An earlier reply that it has expired is a violation, regardless of delays.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { GuaranteeResult } from '../../../contract/drills/drills.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';

const LEASE_MS = 2000;
const RENEW_AFTER_MS = 1500;
/** A margin for clock drift between two computers. */
const CLOCK_DOUBT_MS = 100;
const POLL_INTERVAL_MS = 100;
/** While one holder waits for a partitioned node, the other holder keeps its lease alive through the election. */
const HOLDERS = 2;

interface LeaseDeps {
  readonly clientAt: (attempt: number) => Pick<EtcdClient, 'grantLease' | 'renewLease'>;
  readonly pause?: (ms: number) => Promise<unknown>;
}

/**
 * Uses whichever clock has advanced more: the monotonic clock stops while a laptop sleeps, and the wall clock may be
 * set back.
 */
function stopwatch(): () => number {
  const [monotonicMs, unixMs] = [performance.now(), Date.now()];
  return () => Math.max(performance.now() - monotonicMs, Date.now() - unixMs);
}

export class LeaseClients {
  readonly #deps: Required<LeaseDeps>;
  readonly #early: string[] = [];
  #checks = 0;
  #state: 'holding' | 'finishing' | 'closed' = 'holding';

  constructor(deps: LeaseDeps) {
    this.#deps = { pause: delay, ...deps };
    for (let holder = 0; holder < HOLDERS; holder++) void this.#hold(holder);
  }

  /** If a short drill has checked no lease yet, renews immediately until a lease is checked or `signal` aborts. */
  async finish(signal: AbortSignal): Promise<GuaranteeResult> {
    this.#state = 'finishing';
    while (this.#checks === 0 && !signal.aborted) await this.#deps.pause(POLL_INTERVAL_MS);
    this.close();
    const checks = this.#checks;
    return { checks, violations: checks === 0 ? null : this.#early.length, first: this.#early[0] ?? null };
  }

  /** The last leases expire by themselves. */
  close(): void {
    this.#state = 'closed';
  }

  async #hold(firstAttempt: number): Promise<void> {
    const { clientAt, pause } = this.#deps;
    let lease: { id: bigint; ageMs: () => number } | null = null;
    for (let attempt = firstAttempt; this.#state !== 'closed'; await pause(POLL_INTERVAL_MS))
      try {
        lease ??= { ageMs: stopwatch(), id: await clientAt(attempt++).grantLease(LEASE_MS / 1000) };
        if (this.#state === 'holding' && lease.ageMs() < RENEW_AFTER_MS) continue;
        const sinceSent = stopwatch();
        if (await clientAt(attempt++).renewLease(lease.id)) {
          this.#checks += 1;
          lease.ageMs = sinceSent;
        } else {
          this.#judgeEnd(lease.ageMs());
          lease = null;
        }
      } catch {
        // A failed call says nothing about the lease. The next node is asked.
      }
  }

  #judgeEnd(ageMs: number): void {
    if (ageMs >= LEASE_MS - CLOCK_DOUBT_MS) return;
    this.#checks += 1;
    this.#early.push(`a lease of ${formatDuration(LEASE_MS)} was gone after ${formatDuration(ageMs)}`);
  }
}

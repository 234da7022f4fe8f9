/**
 * Clients that compete for a lock: a key with a lease. The holder renews the lease and writes to a second key. A paused
 * holder loses the lock without knowing it. Its next write must be refused, because each write is fenced: it compares the
 * revision at which the lock was taken, the holder's token.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { DrillMetrics, DrillOutcome, CounterexampleCall } from '../../../contract/drills/drills.ts';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import type { DrillActionOf } from '../file/actions.ts';
import { putIfRevision } from './ask-key.ts';

export const LOCK_LEASE_SECONDS = 2;
const ROUND_MS = 250;

interface LockDeps {
  readonly prefix: string;
  readonly clientAt: (attempt: number) => EtcdClient;
  readonly nowMs: () => number;
  readonly isStopped: () => boolean;
}

/** A call that took effect at this revision. */
interface Effect {
  readonly revision: number;
  readonly call: CounterexampleCall;
}

/** A period in which one client held the lock. `revision` is its token. */
interface Tenure extends Effect {
  readonly lease: bigint;
}

interface Pause {
  readonly tenure: Tenure;
  readonly isFenced: boolean;
  readonly fromMs: number;
  toMs: number;
  /** The holder's first write after the pause. null: it has no answer yet. */
  write: 'accepted' | 'refused' | null;
}

export class LockClients {
  readonly #deps: LockDeps;
  readonly #key: string;
  readonly #tenures: Tenure[] = [];
  readonly #pauses: Pause[] = [];
  readonly #writesAfterPause: { tenure: Tenure; write: Effect }[] = [];
  #wanted: DrillActionOf<'pauseClient'> | null = null;

  constructor(deps: LockDeps) {
    this.#deps = deps;
    this.#key = `${deps.prefix}lock`;
  }

  get periods(): DrillOutcome['faults'] {
    return this.#pauses.map(({ tenure, fromMs, toMs }) => ({ title: `${tenure.call.client} (paused)`, fromMs, toMs }));
  }

  /** The outcome of each paused holder's next write. */
  get answers(): Pause['write'][] {
    return this.#pauses.map(({ write }) => write);
  }

  /** True if another client has taken the lock from the holder that was paused last. */
  get hasNewHolder(): boolean {
    const token = this.#pauses.at(-1)?.tenure.revision ?? Number.POSITIVE_INFINITY;
    return this.#tenures.some(({ revision }) => revision > token);
  }

  /** The holder pauses after its next renewal. The returned function tells whether it has. */
  pauseHolder(move: DrillActionOf<'pauseClient'>): () => boolean {
    this.#wanted = move;
    return () => this.#wanted === null;
  }

  wake(): void {
    this.#wanted = null;
    for (const pause of this.#pauses) pause.toMs = Math.min(pause.toMs, this.#deps.nowMs());
  }

  /** Runs one client until the probe stops. After a failed call it tries the next node. */
  async compete(number: number): Promise<void> {
    const { clientAt, isStopped } = this.#deps;
    let tenure: Tenure | null = null;
    for (let attempt = number; !isStopped(); await delay(ROUND_MS))
      try {
        if (tenure === null) tenure = await this.#take(clientAt(attempt), `lock client ${number}`);
        else if (!(await this.#hold(clientAt(attempt), tenure))) tenure = null;
      } catch {
        attempt += 1;
      }
  }

  judge(): Pick<DrillMetrics, 'staleLockWrites' | 'counterexample'> {
    const stale = this.#writesAfterPause.flatMap(({ tenure, write }) => {
      const next = this.#tenures.find(({ revision }) => revision > tenure.revision && revision < write.revision);
      return next ? [[tenure.call, next.call, write.call]] : [];
    });
    // A pause tests nothing unless another client takes the lock meanwhile.
    const wasTakenOver = this.#pauses.some(({ tenure, toMs }) =>
      this.#tenures.some(({ revision, call }) => revision > tenure.revision && call.returnedAtMs <= toMs),
    );
    const isKnown = stale.length > 0 || (wasTakenOver && !this.answers.includes(null));
    return { staleLockWrites: isKnown ? stale.length : null, counterexample: stale[0] ?? [] };
  }

  async #take(through: EtcdClient, client: string): Promise<Tenure | null> {
    const key = this.#key;
    if ((await through.get(key)) !== null) return null;
    const lease = await through.grantLease(LOCK_LEASE_SECONDS);
    const calledAtMs = this.#deps.nowMs();
    const { revision } = await putIfRevision(through, { key, modRevision: 0 }, [{ key, value: client, lease }]);
    if (revision === null) return null;
    const text = `take the lock → ok at revision ${revision}`;
    const tenure = { revision, lease, call: { client, calledAtMs, returnedAtMs: this.#deps.nowMs(), text } };
    this.#tenures.push(tenure);
    return tenure;
  }

  /** One round of a holder. Returns false if it finds that it has lost the lock. */
  async #hold(through: EtcdClient, tenure: Tenure): Promise<boolean> {
    const { prefix, nowMs } = this.#deps;
    const { client } = tenure.call;
    const calledAtMs = nowMs();
    const pause = this.#pauses.find((one) => one.tenure === tenure && one.write === null);
    if (pause && calledAtMs < pause.toMs) return true;
    const guard = pause?.isFenced === false ? null : { key: this.#key, modRevision: tenure.revision };
    const { revision } = await putIfRevision(through, guard, [{ key: `${prefix}guarded`, value: client }]);
    if (pause) pause.write = revision === null ? 'refused' : 'accepted';
    if (revision === null) return false;
    if (pause) {
      const text = `write as the holder since revision ${tenure.revision} → ok at revision ${revision}`;
      const call = { client, calledAtMs, returnedAtMs: nowMs(), text };
      this.#writesAfterPause.push({ tenure, write: { revision, call } });
    }
    await through.renewLease(tenure.lease);
    if (this.#wanted && !pause) {
      const { ms, isFenced } = this.#wanted;
      this.#pauses.push({ tenure, isFenced, fromMs: nowMs(), toMs: nowMs() + ms, write: null });
      this.#wanted = null;
    }
    return true;
  }
}

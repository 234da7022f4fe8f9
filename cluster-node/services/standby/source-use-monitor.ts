/** Keeps track of whether a standby's source has clients, for as long as this node leads the standby. */
import { CLIENT_ARRIVAL_MS } from '../../shared/contract/clients/client-arrival.ts';
import type { ClientArrival } from './client-arrival.ts';
import type { StandbyClock } from './source.ts';

const ASK_EVERY_MS = 5000;

interface Deps {
  /** Time since a client last used the source. null: no sign of one. Rejects if the source has no quorum, or is silent. */
  readonly usedMsAgo: () => Promise<number | null>;
  readonly arrival: Pick<ClientArrival, 'expectsClients' | 'expectClients'>;
  readonly clock: StandbyClock;
  readonly signal: AbortSignal;
}

export class SourceUseMonitor {
  readonly #deps: Deps;
  /** Since when the source has answered without a sign of clients. null: the last attempt has failed, or there was none. */
  #quietSinceMs: number | null = null;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  async run(isDue: () => boolean): Promise<void> {
    const { clock, signal } = this.#deps;
    for (; !signal.aborted; await clock.sleep(ASK_EVERY_MS)) if (isDue()) await this.check();
  }

  /** Never rejects. A source that is lost keeps the clients that it had. */
  async check(): Promise<void> {
    const { usedMsAgo, arrival, clock, signal } = this.#deps;
    const msAgo = await usedMsAgo().catch(() => 'failed' as const);
    if (msAgo === 'failed' || signal.aborted) {
      this.#quietSinceMs = null;
      return;
    }
    const nowMs = clock.nowMs();
    const isRecent = msAgo !== null && msAgo < CLIENT_ARRIVAL_MS;
    this.#quietSinceMs = Math.max(this.#quietSinceMs ?? nowMs, nowMs - (msAgo ?? Infinity));
    if (isRecent || nowMs - this.#quietSinceMs >= CLIENT_ARRIVAL_MS) arrival.expectClients(isRecent);
  }
}

/** Knows which clients send requests steadily, and which of them are overdue. Times are monotonic. */
import type { Client } from '../../../shared/contract/clients/client-calls.ts';
import type { KeyedClient } from './counted-call.ts';

const MAX_CLIENTS = 4096;
/** A steady client has sent requests in this many separate seconds, with no longer pause. */
const STEADY = { seconds: 8, maxPauseMs: 20_000 };
/** A client is overdue after this many of its longest pauses, but no sooner than `minMs`. */
const OVERDUE = { pauses: 2.5, minMs: 5000 };
const FORGOTTEN_MS = 60_000;

interface Rhythm {
  readonly client: Client;
  /** The first request of each recent second with requests, newest first. */
  readonly timesMs: number[];
}

export class CallRhythms {
  readonly #rhythms = new Map<string, Rhythm>();

  add({ key, client }: KeyedClient, nowMs: number): void {
    const timesMs = this.#rhythms.get(key)?.timesMs;
    if (timesMs === undefined) {
      if (this.#rhythms.size < MAX_CLIENTS) this.#rhythms.set(key, { client, timesMs: [nowMs] });
    } else if (nowMs - (timesMs[0] ?? 0) >= 1000 && timesMs.unshift(nowMs) > STEADY.seconds) timesMs.pop();
  }

  /** The keys are `clientKey`s. `calling`: the clients that keep their rhythm, or have just sent a request. */
  read(nowMs: number): { calling: Map<string, Client>; overdue: Set<string> } {
    const calling = new Map<string, Client>();
    const overdue = new Set<string>();
    for (const [key, { client, timesMs }] of this.#rhythms) {
      const silentMs = nowMs - (timesMs[0] ?? 0);
      if (silentMs <= OVERDUE.minMs) calling.set(key, client);
      else if (silentMs > FORGOTTEN_MS) this.#rhythms.delete(key);
      else if (timesMs.length === STEADY.seconds) {
        const pauseMs = Math.max(...timesMs.map((atMs, index) => atMs - (timesMs[index + 1] ?? atMs)));
        if (pauseMs > STEADY.maxPauseMs) continue;
        if (silentMs > OVERDUE.pauses * pauseMs) overdue.add(key);
        else calling.set(key, client);
      }
    }
    return { calling, overdue };
  }

  forget(key: string): void {
    this.#rhythms.delete(key);
  }
}

/**
 * Finds the clients that keep being refused, from their refusals alone. Unlike a lockout, this needs no earlier success,
 * and no other client's success under the same name or address ends it. Times are monotonic.
 */
import { type Client, clientName } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientLockout } from '../../../shared/contract/clients/serving.ts';
import { toErrorLine } from '../../../shared/contract/common/last-error.ts';
import { RefusalSeries } from '../../../shared/judgement/detectors/lasting-failures.ts';
import type { MeteredCall } from './counted-call.ts';

const MAX_SERIES = 256;
export const MAX_REPORTED_CLIENTS = 5;

/** What the node saw of a connection that ended before its first call. */
export interface HandshakeDetails {
  /** The common name that the client's certificate claims. */
  readonly name?: string | undefined;
  readonly error?: string | undefined;
  /** The client asked for a host name that the node's certificate lacks. */
  readonly isNameLacking?: boolean;
  /** The client aborted with a TLS alert, instead of just hanging up as etcdctl does on its spare connections. */
  readonly isAlert?: boolean;
}

/** A failed call or handshake. */
export type FailedAttempt = Pick<MeteredCall, 'who' | 'isWrite'> &
  Partial<Pick<MeteredCall, 'ordinal' | 'method' | 'prefix' | 'rejection' | 'refusal' | 'isHealthCheck'>> &
  Omit<HandshakeDetails, 'name'>;

/** What is kept of a client's last failure. It is put into words only if the failures last. */
export interface LastFailure extends Pick<HandshakeDetails, 'error'> {
  readonly method: string | undefined;
}

export const lastFailureOf = ({ method, error }: FailedAttempt): LastFailure => ({ method: method?.name, error });

export function lockoutOf(client: Client, failure: ClientLockout['failure'], last: LastFailure): ClientLockout {
  const { method, error } = last;
  return {
    client: clientName(client),
    failure,
    ...(error && { lastError: toErrorLine(method ? `${method}: ${error}` : error) }),
    names: client,
  };
}

interface Refused {
  readonly who: FailedAttempt['who'];
  readonly failure: ClientLockout['failure'];
  readonly series: RefusalSeries;
  last: LastFailure;
}

export class RefusedClients {
  readonly #refused = new Map<string, Refused>();

  /**
   * `minLastedMs` is asked once for each series. Infinity: the series is harmless, however long it lasts. Such series may
   * use only half of the table.
   */
  add(
    attempt: FailedAttempt,
    { failure, minLastedMs }: { readonly failure: Refused['failure']; readonly minLastedMs: () => number },
    nowMs: number,
  ): void {
    const { who } = attempt;
    const key = `${failure} ${who.key}`;
    const last = lastFailureOf(attempt);
    let refused = this.#refused.get(key);
    if (refused === undefined) {
      if (this.#refused.size >= MAX_SERIES) return;
      const ms = minLastedMs();
      if (ms === Infinity && this.#refused.size >= MAX_SERIES / 2) return;
      refused = { who: { key: who.key, client: who.client }, failure, series: new RefusalSeries(nowMs, ms), last };
      this.#refused.set(key, refused);
    }
    refused.last = last;
    refused.series.add(nowMs);
  }

  /** Forgets the series that have ended, and those whose failure is `settled`. Returns the lasting ones by `clientKey`. */
  read(nowMs: number, settled: readonly (string | undefined)[]): [key: string, ClientLockout][] {
    const found: [string, ClientLockout][] = [];
    for (const [key, { who, failure, series, last }] of this.#refused) {
      if (series.isOver(nowMs) || settled.includes(failure)) this.#refused.delete(key);
      else if (series.lasts(nowMs)) found.push([who.key, lockoutOf(who.client, failure, last)]);
    }
    return found;
  }
}

/**
 * The connection methods that `HostRegistry` uses to learn reachability and facts. A simulated fleet has its own
 * implementation.
 */

import type { StoredHost } from '../../state/store/records.ts';
import type { HostConnectionState } from '../ssh/connection.ts';
import type { GatheredFacts, KnownFacts } from './facts.ts';
import type { NewLogin } from './new-login.ts';

export interface HostLink {
  /** Calls the listener when the state of the host's connection changes. Returns a function that unsubscribes. */
  watch(host: StoredHost, listener: (state: HostConnectionState) => void): () => void;
  /** Connects if necessary. Throws SshError. */
  reach(host: StoredHost, signal?: AbortSignal): Promise<ReachedHost>;
  /** Like `tryNewLogin`, on a connection of its own. */
  tryOut(login: NewLogin): Promise<GatheredFacts>;
}

export interface ReachedHost {
  state(): HostConnectionState;
  /** `known`: facts that are not asked for again. Throws SshError, FailureError `badFacts`. */
  facts(known: KnownFacts | null): Promise<GatheredFacts>;
}

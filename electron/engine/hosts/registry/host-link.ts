/**
 * The connection methods that `HostRegistry` uses to learn reachability and facts. A simulated fleet has its own
 * implementation.
 */

import type { StoredHost } from '../../state/store/records.ts';
import type { HostConnectionState } from '../ssh/connection.ts';
import type { GatheredHostFacts, KnownLoginFacts } from './facts.ts';
import type { HostLoginChange } from './new-login.ts';

export interface HostConnector {
  /** Calls the listener when the state of the host's connection changes. Returns a function that unsubscribes. */
  watch(host: StoredHost, listener: (state: HostConnectionState) => void): () => void;
  /** Connects if necessary. Throws SshError. */
  reach(host: StoredHost, signal?: AbortSignal): Promise<ReachedHost>;
  /** Like `tryHostLoginChange`, on a connection of its own. */
  tryOut(login: HostLoginChange): Promise<GatheredHostFacts>;
}

export interface ReachedHost {
  state(): HostConnectionState;
  /** `known`: facts that are not asked for again. Throws SshError, FailureError `badFacts`. */
  facts(known: KnownLoginFacts | null): Promise<GatheredHostFacts>;
}

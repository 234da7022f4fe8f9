/**
 * Limits the handshakes that are in progress with each address.
 *
 * The clients of one host share its CPU. If a node answered all of them at once, that host would advance every handshake
 * a step at a time, and none would finish until nearly all had. With a limit, clients are admitted at an even rate.
 *
 * Each handshake that fails or stalls raises its address's limit by one, and each success lowers it again. So handshakes
 * that never finish delay others from the same address by a few seconds at most.
 */

export const BASE_HANDSHAKE_LIMIT = 16;
/** A handshake that takes this long has stalled, and no longer counts as in progress. */
export const STALLED_HANDSHAKE_MS = 1000;

interface AddressState {
  /** Queued or in progress. The state is forgotten when none is left. */
  connections: number;
  inProgress: number;
  limit: number;
}

export class HandshakeLimits<Connection> {
  readonly #addresses = new Map<string, AddressState>();
  /** Oldest first. */
  readonly #inProgress = new Map<Connection, { readonly address: string; readonly sinceMs: number }>();

  /** Call this once for each connection, before `begin`. */
  expect(address: string): void {
    this.#stateOf(address).connections += 1;
  }

  /** Connections that have sent nothing may fill only half of the limit, so that they keep no client out. */
  hasRoom(address: string, hasSent: () => boolean): boolean {
    const { inProgress, limit } = this.#stateOf(address);
    return inProgress < limit / 2 || (inProgress < limit && hasSent());
  }

  begin(connection: Connection, address: string, nowMs: number): void {
    this.#stateOf(address).inProgress += 1;
    this.#inProgress.set(connection, { address, sinceMs: nowMs });
  }

  /** Does nothing if the handshake has already ended or stalled. */
  end(connection: Connection, hasSucceeded: boolean): void {
    const address = this.#inProgress.get(connection)?.address;
    if (address === undefined) return;
    this.#inProgress.delete(connection);
    const state = this.#stateOf(address);
    state.inProgress -= 1;
    state.connections -= 1;
    state.limit = hasSucceeded ? Math.max(BASE_HANDSHAKE_LIMIT, state.limit - 1) : state.limit + 1;
    if (state.connections === 0) this.#addresses.delete(address);
  }

  endStalled(nowMs: number): void {
    for (const [connection, { sinceMs }] of this.#inProgress) {
      if (nowMs - sinceMs < STALLED_HANDSHAKE_MS) return;
      this.end(connection, false);
    }
  }

  #stateOf(address: string): AddressState {
    const state = this.#addresses.get(address) ?? { connections: 0, inProgress: 0, limit: BASE_HANDSHAKE_LIMIT };
    this.#addresses.set(address, state);
    return state;
  }
}

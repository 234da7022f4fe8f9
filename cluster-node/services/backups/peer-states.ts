/** Backups have no coordinator. Nodes exchange their states, and each derives from them which node acts next. */

export interface PeerGossipLinks<State> {
  /** Monotonic. */
  nowMs(): number;
  /** Member slots of the others that are connected. */
  peers(): readonly number[];
  tell(to: number, state: State): void;
}

interface Candidate {
  readonly memberSlot: number;
  readonly leads: boolean;
}

const TELL_INTERVAL_MS = 4000;
const SILENT_AFTER_MS = 10_000;

/** The order in which nodes take on work. The leader is last, because it has more to do. */
export function compareFollowersFirst(a: Candidate, b: Candidate): number {
  return Number(a.leads) - Number(b.leads) || a.memberSlot - b.memberSlot;
}

export class PeerStateGossip<State extends object> {
  readonly #links: PeerGossipLinks<State>;
  readonly #heard = new Map<number, { readonly state: State; readonly atMs: number }>();
  #connectedAtMs = new Map<number, number>();
  #reported = { text: '', atMs: Number.NEGATIVE_INFINITY };

  constructor(links: PeerGossipLinks<State>) {
    this.#links = links;
  }

  hear(from: number, state: State): void {
    this.#heard.set(from, { state, atMs: this.#links.nowMs() });
  }

  /** Call this every second. It sends only changes, and a repetition every few seconds. */
  tell(state: State): void {
    const [nowMs, peers] = [this.#links.nowMs(), this.#links.peers()];
    const text = JSON.stringify([state, peers]);
    this.#connectedAtMs = new Map(peers.map((peer) => [peer, this.#connectedAtMs.get(peer) ?? nowMs]));
    if (text === this.#reported.text && nowMs - this.#reported.atMs < TELL_INTERVAL_MS) return;
    this.#reported = { text, atMs: nowMs };
    for (const peer of peers) this.#links.tell(peer, state);
  }

  /** The recent states of the connected nodes. */
  get others(): (State & { readonly memberSlot: number })[] {
    const nowMs = this.#links.nowMs();
    return this.#links.peers().flatMap((memberSlot) => {
      const heard = this.#heard.get(memberSlot);
      return heard !== undefined && nowMs - heard.atMs < SILENT_AFTER_MS ? [{ ...heard.state, memberSlot }] : [];
    });
  }

  /** A node has just connected, and its state has not arrived yet. */
  get awaitsNewcomer(): boolean {
    const heard = new Set(this.others.map(({ memberSlot }) => memberSlot));
    return [...this.#connectedAtMs].some(
      ([peer, atMs]) => this.#links.nowMs() - atMs < SILENT_AFTER_MS && !heard.has(peer),
    );
  }
}

/**
 * The election timeout in force. It is the configured timeout on quiet hosts, and grows with the delays that this node
 * has seen lately: its own stalls, and late heartbeats. This avoids replacing a leader on starved hosts with another
 * that would do no better. A single delay may be an outlier, so the second longest delay is used.
 */

const TIMEOUT_PER_DELAY = 4;
/** About what etcd always waits. A longer delay is an outage, and says nothing about how the hosts usually run. */
const MAX_MS = 1500;
const REMEMBERED_MS = 30_000;
/** Delays that are closer together count as one, which limits how many delays are stored. */
const APART_MS = 200;
/** Delays are ignored until a process has run this many heartbeat rounds, because a starting process is slow on any host. */
const STARTING_ROUNDS = 40;

export class AdaptiveElectionTimeout {
  timeoutMs: number;
  readonly #configuredMs: number;
  /** Recent delays, ordered by their end time. */
  #seen: { ms: number; readonly atMs: number }[] = [];

  constructor(configuredMs: number) {
    this.timeoutMs = this.#configuredMs = configuredMs;
  }

  /** Records that an event occurred `ms` late. `rounds`: the age of the youngest node involved. */
  note(ms: number, nowMs: number, rounds: number): void {
    if (rounds < STARTING_ROUNDS || ms * TIMEOUT_PER_DELAY <= this.#configuredMs || ms > MAX_MS) return;
    const last = this.#seen.at(-1);
    // One stall shows in the tick and in the heartbeats of every peer.
    if (last !== undefined && nowMs - last.atMs < Math.max(ms, APART_MS)) last.ms = Math.max(last.ms, ms);
    else this.#seen.push({ ms, atMs: nowMs });
    this.#derive();
  }

  /** Call this once per heartbeat interval. */
  onRound(nowMs: number): void {
    if (nowMs - (this.#seen[0]?.atMs ?? nowMs) < REMEMBERED_MS) return;
    this.#seen = this.#seen.filter(({ atMs }) => nowMs - atMs < REMEMBERED_MS);
    this.#derive();
  }

  #derive(): void {
    const [, secondMs = 0] = this.#seen.map(({ ms }) => ms).sort((left, right) => right - left);
    this.timeoutMs = Math.max(this.#configuredMs, Math.min(MAX_MS, secondMs * TIMEOUT_PER_DELAY));
  }
}

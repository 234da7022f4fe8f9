/**
 * Handing leadership over on purpose: the leader proposes nothing new, waits until the target has everything on disk, and
 * tells it to start phase 1 at once. Clients wait for about one round trip. Nothing here touches safety: the target
 * takes an ordinary higher ballot, and if it never does, the leader goes on after one election timeout.
 */
import type { MemberSlot } from '../shared/contract/cluster/ballot.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { Leadership } from './leadership.ts';
import type { EffectOutbox } from './outbox.ts';

interface Deps {
  readonly out: EffectOutbox;
  readonly options: PaxosCoreOptions;
  readonly leadership: Leadership;
}

export class LeadershipTransfer {
  readonly target: MemberSlot;
  #deadlineMs: number;
  #sentAtMs: number | null = null;
  #deps: Deps;

  constructor(deps: Deps, target: MemberSlot) {
    this.#deps = deps;
    this.target = target;
    this.#deadlineMs = deps.out.nowMs + deps.options.electionTimeoutMs;
    deps.leadership.isPaused = true;
  }

  /** Hands over once the target has caught up. Returns false on timeout; the leader then continues. */
  advance(): boolean {
    const { out, options, leadership } = this.#deps;
    if (out.nowMs >= this.#deadlineMs) {
      leadership.isPaused = false;
      leadership.flush();
      const reason =
        this.#sentAtMs === null ? 'the target did not catch up in time' : 'the target did not take over in time';
      out.event({ kind: 'transferFailed', target: this.target, reason });
      return false;
    }
    const isWaiting = this.#sentAtMs !== null && out.nowMs - this.#sentAtMs < options.heartbeatMs;
    if (!isWaiting && leadership.isCaughtUp(this.target)) {
      this.#sentAtMs = out.nowMs;
      out.send(this.target, { kind: 'transferLeadership', ballot: leadership.ballot });
    }
    return true;
  }
}

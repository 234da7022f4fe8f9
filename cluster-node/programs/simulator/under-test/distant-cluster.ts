/** A cluster whose messages take a fixed time, and whose disks take none unless they hang. Node 1 leads. */
import type { MemberSlot } from '../../../shared/contract/cluster/ballot.ts';
import { messageForRelease } from '../../../shared/contract/cluster/peer-release.ts';
import { PAXOS_CORE_LIMITS } from '../../../server/startup/create-core.ts';
import { DiskCluster } from './disk-cluster.ts';
import { range } from './lone-core.ts';
import { type Parcel, TICK_MS } from './stepped-cluster.ts';

export const ONE_WAY_MS = 10;
const MAX_WAIT_MS = 1000;

export interface DistantLayout {
  readonly voters: number;
  /** The members that have watchers. */
  readonly watched?: readonly MemberSlot[];
  /** The members that run 0.8.0. */
  readonly old?: readonly MemberSlot[];
  /** Whole milliseconds. Default: `ONE_WAY_MS`. */
  readonly oneWayMs?: (from: MemberSlot, to: MemberSlot) => number;
}

export class DistantCluster extends DiskCluster {
  readonly #layout: DistantLayout;
  readonly #arrivals = new Map<number, Parcel[]>();
  #sequence = 0;

  constructor(layout: DistantLayout) {
    const members = range(1, layout.voters);
    super(members, PAXOS_CORE_LIMITS);
    this.#layout = layout;
    for (const at of members)
      for (const member of members)
        this.give(at, { kind: 'localReaders', member, hasLocalReaders: layout.watched?.includes(member) ?? false });
    this.give(1, { kind: 'message', from: 2, message: { kind: 'transferLeadership', ballot: 0 } });
    this.run(200);
    this.establish();
    this.run(200);
  }

  override run(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs += 1;
      super.send(this.#arrivals.get(this.nowMs) ?? []);
      this.settle();
      if (this.nowMs % TICK_MS === 0) for (const member of this.processes.keys()) this.give(member, { kind: 'tick' });
    }
  }

  /** Starts a write, and returns its value. */
  write(at: MemberSlot): string {
    const text = `write ${++this.#sequence}`;
    this.propose(at, text, this.#sequence);
    return text;
  }

  /** The time until `seenAt` has decided a new write. */
  writeMs(at: MemberSlot, seenAt = at): number {
    const text = this.write(at);
    return this.#msUntil(() => this.delivered(seenAt).includes(text));
  }

  /** The time until a new read has its slot, and that slot is decided there. */
  readMs(at: MemberSlot): number {
    const sequence = ++this.#sequence;
    this.read(at, sequence);
    return this.#msUntil(() => {
      const ready = this.effectsOf(at, 'readReady').find(({ request }) => request.sequence === sequence);
      return ready !== undefined && ready.readSlot <= this.status(at).decidedUpTo;
    });
  }

  protected override send(parcels: readonly Parcel[]): void {
    const { old = [], oneWayMs = () => ONE_WAY_MS } = this.#layout;
    for (const { from, to, message: sent } of parcels) {
      const message = old.includes(from) || old.includes(to) ? messageForRelease(sent, 8) : sent;
      if (message === null) continue;
      const delayMs = oneWayMs(from, to);
      if (delayMs === 0) super.send([{ from, to, message }]);
      else this.#arrivals.getOrInsert(this.nowMs + delayMs, []).push({ from, to, message });
    }
  }

  #msUntil(isDone: () => boolean): number {
    const startMs = this.nowMs;
    while (!isDone()) {
      if (this.nowMs - startMs > MAX_WAIT_MS) return Number.POSITIVE_INFINITY;
      this.run(1);
    }
    return this.nowMs - startMs;
  }
}

/**
 * Records who led a cluster and when. Each node that notices a change of leader reports it. A ballot belongs to only
 * one leader, so reports with the same ballot are the same change. The time without a leader is known if the end of
 * the previous leader is: the engine killed or stopped it, or it reported that it stepped down.
 */

import type { NodeEvent } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import { ballotMemberSlot } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';

export interface LeaderChange {
  readonly clusterId: string;
  readonly memberSlot: number;
  readonly ballot: number;
  /** When the node began to lead, on the engine's clock. */
  readonly atUnixMs: number;
  /** Milliseconds without a leader before that. null: unknown. */
  readonly gapMs: number | null;
  /** The engine itself ended the previous leader, so this is exactly how long writes were stopped. */
  readonly gapIsCertain: boolean;
  /** The leader itself reported the change, so no more accurate time will arrive. */
  readonly isByLeader: boolean;
}

interface Reign {
  readonly memberSlot: number;
  readonly ballot: number;
  readonly atUnixMs: number;
  /** The leader itself reported the change. Other nodes notice it later. */
  readonly byLeader: boolean;
  readonly heardAtUnixMs: number;
}

/** The end of a leader. `ballot`: the leader reported the end of this ballot. null: the engine ended the node. */
interface End {
  readonly memberSlot: number;
  readonly ballot: number | null;
  readonly atUnixMs: number;
}

/** Several nodes report the same change. This is how long to wait for a better report. */
const SETTLE_MS = 1500;
const MAX_KEPT = 200;

export class LeaderChanges {
  readonly #clusters = new Map<string, { reigns: Map<number, Reign>; ends: End[]; told: Set<number> }>();
  readonly #clock: () => number;

  constructor(clock: () => number) {
    this.#clock = clock;
  }

  /** `memberSlot`: the node that reports the event. `event.atUnixMs` is on the engine's clock. */
  take(clusterId: string, memberSlot: number, event: NodeEvent): void {
    const cluster = this.#cluster(clusterId);
    const ballot = event.ballot ?? 0;
    if (ballot === 0) return;
    if (event.kind === 'steppedDown')
      cluster.ends.push({ memberSlot, ballot, atUnixMs: event.atUnixMs - (event.lateMs ?? 0) });
    if (event.kind !== 'becameLeader' && event.kind !== 'leaderChanged') return;
    const byLeader = event.kind === 'becameLeader';
    const known = cluster.reigns.get(ballot);
    if (known?.byLeader || (known && !byLeader && known.atUnixMs <= event.atUnixMs)) return;
    cluster.reigns.set(ballot, {
      memberSlot: ballotMemberSlot(ballot),
      ballot,
      atUnixMs: event.atUnixMs,
      byLeader,
      heardAtUnixMs: known?.heardAtUnixMs ?? this.#clock(),
    });
    this.#trim(cluster);
  }

  /** The engine ended this node, or asked it to hand over, at this time. */
  markEnded(clusterId: string, memberSlot: number, atUnixMs: number): void {
    this.#cluster(clusterId).ends.push({ memberSlot, ballot: null, atUnixMs });
  }

  /** When the leader with this ballot began to lead. null: unknown. */
  sinceUnixMs(clusterId: string, ballot: number): number | null {
    return this.#clusters.get(clusterId)?.reigns.get(ballot)?.atUnixMs ?? null;
  }

  /** The first change after this time. null: none is known. */
  firstAfter(clusterId: string, atUnixMs: number): LeaderChange | null {
    return this.#changes(clusterId).find((change) => change.atUnixMs > atUnixMs) ?? null;
  }

  /** Number of known changes after this time. */
  countAfter(clusterId: string, atUnixMs: number): number {
    return this.#changes(clusterId).filter((change) => change.atUnixMs > atUnixMs).length;
  }

  /** New changes that will get no better report, sorted by ballot. Each is returned once. */
  settled(): LeaderChange[] {
    const now = this.#clock();
    return [...this.#clusters].flatMap(([clusterId, { reigns, told }]) =>
      this.#changes(clusterId).filter((change) => {
        const heardAt = reigns.get(change.ballot)?.heardAtUnixMs ?? now;
        const isComplete = change.isByLeader && change.gapMs !== null;
        const isDue = !told.has(change.ballot) && (isComplete || now - heardAt >= SETTLE_MS);
        if (isDue) told.add(change.ballot);
        return isDue;
      }),
    );
  }

  forget(clusterId: string): void {
    this.#clusters.delete(clusterId);
  }

  #changes(clusterId: string): LeaderChange[] {
    const cluster = this.#clusters.get(clusterId);
    if (!cluster) return [];
    const reigns = [...cluster.reigns.values()].sort((a, b) => a.ballot - b.ballot);
    return reigns.map((reign, at) => {
      const before = reigns[at - 1];
      const end = endOf(before, reign, cluster.ends);
      // A node that leads again right after a pause reports the same pause again when it next steps down.
      const endUnixMs = end && Math.max(end.atUnixMs, before?.atUnixMs ?? 0);
      return {
        clusterId,
        memberSlot: reign.memberSlot,
        ballot: reign.ballot,
        atUnixMs: reign.atUnixMs,
        gapMs: endUnixMs === null ? null : Math.max(0, Math.round(reign.atUnixMs - endUnixMs)),
        gapIsCertain: end?.ballot === null,
        isByLeader: reign.byLeader,
      };
    });
  }

  #cluster(clusterId: string) {
    const known = this.#clusters.get(clusterId);
    if (known) return known;
    const fresh = { reigns: new Map<number, Reign>(), ends: [], told: new Set<number>() };
    this.#clusters.set(clusterId, fresh);
    return fresh;
  }

  #trim(cluster: { reigns: Map<number, Reign>; ends: End[]; told: Set<number> }): void {
    const oldest = Math.min(...cluster.reigns.keys());
    if (cluster.reigns.size > MAX_KEPT) cluster.reigns.delete(oldest);
    if (cluster.ends.length > MAX_KEPT) cluster.ends.shift();
  }
}

/**
 * Clock offsets are only known to some milliseconds. So the previous leader may seem to end after the next one began.
 */
const CLOCK_DOUBT_MS = 100;

/**
 * Finds the end of the reign `before`. A member may lead under many ballots in a row, for example during membership
 * changes, so its step-down report is matched by ballot.
 */
function endOf(before: Reign | undefined, next: Reign, ends: readonly End[]): End | null {
  if (!before) return null;
  const own = ends.find(({ ballot }) => ballot === before.ballot);
  const killed = ends.findLast(
    ({ ballot, memberSlot, atUnixMs }) =>
      ballot === null &&
      memberSlot === before.memberSlot &&
      atUnixMs >= before.atUnixMs - CLOCK_DOUBT_MS &&
      atUnixMs <= next.atUnixMs + CLOCK_DOUBT_MS,
  );
  return own ?? killed ?? null;
}

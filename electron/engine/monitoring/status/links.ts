/**
 * The graph of directed links between voters. It answers one question: which nodes can exchange messages with a
 * quorum in both directions? Such a node can lead, because it needs answers. The nodes that exchange messages with it
 * work. The other nodes need no links to each other.
 */
import type { Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';

/** A set of cut links. `cuts(1, 2)`: messages from 1 to 2 are dropped. */
export class CutLinks {
  readonly #cut = new Set<string>();

  constructor(links: Iterable<Link> = []) {
    for (const link of links) this.#cut.add(key(link.from, link.to));
  }

  cuts(from: number, to: number): boolean {
    return this.#cut.has(key(from, to));
  }

  /** True if neither direction is cut. */
  bothDirections(one: number, other: number): boolean {
    return one === other || (!this.cuts(one, other) && !this.cuts(other, one));
  }

  get size(): number {
    return this.#cut.size;
  }
}

function key(from: number, to: number): string {
  return `${from}>${to}`;
}

/** Members of `alive` that exchange messages with `memberSlot` in both directions. Includes itself if it is alive. */
export function reachableMembers(memberSlot: number, alive: readonly number[], cut: CutLinks): number[] {
  return alive.includes(memberSlot) ? alive.filter((other) => cut.bothDirections(memberSlot, other)) : [];
}

/** Members of `alive` that could lead, because they reach a quorum in both directions. */
export function membersReachingQuorum(alive: readonly number[], cut: CutLinks, size: number): number[] {
  return alive.filter((one) => reachableMembers(one, alive, cut).length >= size);
}

export interface Availability {
  /**
   * Members that work: the largest set around a possible leader. Without one, the largest set that can still
   * communicate.
   */
  readonly working: readonly number[];
  /** Members that could lead, in ascending order. Empty: writes stop. */
  readonly candidates: readonly number[];
  /** The expected leader: the current one if it can still lead, or the only candidate. null: unknown. */
  readonly leader: number | null;
}

/** The state of a cluster with these living voters, cut links and previous leader (null: none or unknown). */
export function availabilityOf(at: {
  alive: readonly number[];
  cut: CutLinks;
  size: number;
  leader: number | null;
}): Availability {
  const candidates = membersReachingQuorum(at.alive, at.cut, at.size);
  const stays = at.leader !== null && candidates.includes(at.leader);
  const leader = stays ? at.leader : candidates.length === 1 ? (candidates[0] ?? null) : null;
  const centres = leader !== null ? [leader] : candidates.length > 0 ? candidates : at.alive;
  const reaches = centres.map((centre) => reachableMembers(centre, at.alive, at.cut));
  const working = reaches.reduce<number[]>((most, reach) => (reach.length > most.length ? reach : most), []);
  return { working, candidates, leader };
}

/** Exchanges with the other members how large a database each can hold, and finds the voter that sets the limit. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { isMajority } from '../../shared/contract/cluster/configuration.ts';
import type { MemoryRoom } from '../../shared/contract/cluster/store-memory.ts';
import { REPEAT_MS } from '../process/periodic-work.ts';

/** Growth stops at a voter's limit. So a database this much larger means that other programs have taken its memory. */
const CROWDED_OUT_RATIO = 1.5;
/** A smaller change waits for the next repetition. */
const WORTH_SENDING_RATIO = 0.03;

export interface VoterLimit {
  readonly memberSlot: MemberSlot;
  readonly name: string;
  readonly bytes: number;
}

export interface VoterMemoryDeps {
  readonly membership: {
    readonly voters: readonly MemberSlot[];
    readonly slots: readonly MemberSlot[];
    nameOf(member: MemberSlot): string;
  };
  readonly self: MemberSlot;
  readonly isConnected: (member: MemberSlot) => boolean;
  readonly send: (to: MemberSlot, room: MemoryRoom) => void;
}

export class VoterMemory {
  readonly #deps: VoterMemoryDeps;
  /** The last report of each member. It stays while the member is away and this node runs, so that the member can return. */
  readonly #rooms = new Map<MemberSlot, MemoryRoom>();
  readonly #sent = new Map<MemberSlot, { readonly spareBytes: number; readonly atMs: number }>();
  #limit: VoterLimit | null = null;

  constructor(deps: VoterMemoryDeps) {
    this.#deps = deps;
  }

  /** The lowest limit of the other voters. null: none has reported one. */
  get limit(): VoterLimit | null {
    return this.#limit;
  }

  hear(from: MemberSlot, room: MemoryRoom): void {
    this.#rooms.set(from, room);
  }

  /** `nowMs` is monotonic. */
  exchange(own: MemoryRoom, heldBytes: number, nowMs: number): void {
    this.#rooms.set(this.#deps.self, own);
    this.#limit = this.#lowestLimit(heldBytes);
    for (const member of this.#deps.membership.slots) if (member !== this.#deps.self) this.#report(member, own, nowMs);
  }

  #report(to: MemberSlot, own: MemoryRoom, nowMs: number): void {
    if (!this.#deps.isConnected(to)) return void this.#sent.delete(to);
    const { spareBytes = 0, atMs = -Infinity } = this.#sent.get(to) ?? {};
    const hasChanged = Math.abs(spareBytes - own.spareBytes) > WORTH_SENDING_RATIO * spareBytes;
    if (!hasChanged && nowMs - atMs < REPEAT_MS.memory) return;
    this.#sent.set(to, { spareBytes: own.spareBytes, atMs: nowMs });
    this.#deps.send(to, own);
  }

  /** A program that takes the memory of a minority must not stop all puts, so those hosts count with their full size, as absent hosts do. */
  #lowestLimit(heldBytes: number): VoterLimit | null {
    const { membership, self } = this.#deps;
    const { voters } = membership;
    const rooms = [...this.#rooms].filter(([member]) => voters.includes(member));
    const isCrowdedOut = ({ spareBytes }: MemoryRoom) => heldBytes > CROWDED_OUT_RATIO * spareBytes;
    const isTolerated = isMajority(
      voters.length - rooms.filter(([, room]) => isCrowdedOut(room)).length,
      voters.length,
    );
    const limits = rooms
      .filter(([member]) => member !== self)
      .map(([memberSlot, room]) => ({
        memberSlot,
        name: membership.nameOf(memberSlot),
        bytes:
          (isTolerated && isCrowdedOut(room)) || !this.#deps.isConnected(memberSlot)
            ? room.capacityBytes
            : room.spareBytes,
      }));
    return limits.sort((a, b) => a.bytes - b.bytes)[0] ?? null;
  }
}

/**
 * What goes into the core and what comes out of it.
 *
 * `step(state, input, nowMs) → effects`: the core does no I/O and has no clock or randomness of its own. The runtime
 * (cluster-node/main/node.ts) and the simulator (simulator/runtime.ts) obey the same effects. An effect with `afterDurable: n`
 * may only happen once every record with sequence ≤ n is on disk.
 */
import type { Ballot, MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import type { Barrier } from '../shared/contract/cluster/barrier.ts';
import type {
  MemberChangeRefusal,
  Configuration,
  ConfigurationChange,
} from '../shared/contract/cluster/configuration.ts';
import type { PaxosEntry, FaultySlot, NodeHealth, PeerMessage, RequestId } from '../shared/contract/cluster/peer.ts';

export const DEFAULT_MAX_UNDECIDED_BYTES = 64 * 1024 * 1024;

/** The core's construction options. Times are in milliseconds. */
export interface PaxosCoreOptions {
  readonly self: MemberSlot;
  /** The configuration at the first undecided slot. `self` may be a learner in it, or (once removed) absent. */
  readonly configuration: Configuration;
  /** The latest barrier among the slots that are decided here. Default: there is none. */
  readonly barrier?: Barrier | null;
  /** Identifies this generation in its barriers. Default: 0. */
  readonly generationKey?: number;
  /** The slot that this generation began with. Default: 0. */
  readonly seedSlot?: Slot;
  readonly heartbeatMs: number;
  /** A node stops being content with its believed leader after this long without hearing from it; see `delays.ts`. */
  readonly electionTimeoutMs: number;
  /** Used for timer jitter only; injected so that the same seed gives the same trace. */
  readonly seed: number;
  /**
   * Limit on proposed, undecided slots at the leader; beyond it a proposal is answered `busy`. An acceptor takes
   * nothing that is more than four times as far ahead of what it knows to be decided. The same at all members.
   */
  readonly maxUndecidedSlots: number;
  /**
   * Byte limit on the undecided values (proposed or queued) at a leader, and likewise on the values that an origin
   * waits for; beyond it a proposal is answered `busy`. The last value admitted may exceed it. Default:
   * DEFAULT_MAX_UNDECIDED_BYTES.
   */
  readonly maxUndecidedBytes?: number;
  /**
   * Identifies the few, small values that overload must not hold back. They may exceed both limits by a quarter, and do not
   * wait for the send window. It is called only when a limit is reached. Default: no value is urgent.
   */
  readonly isUrgent?: (value: Uint8Array) => boolean;
  /** If a quorum is within this round-trip time, a small batch waits until the previous batch is decided. Default: disabled. */
  readonly nearMs?: number;
  /** From this round-trip time on, nodes send extra messages to save a round trip (distance.ts). Default: never. */
  readonly farMs?: number;
  /** Byte limit on the values in one accept, promise page or catch-up page. */
  readonly maxBatchBytes: number;
  /** Decided and applied slots kept in memory for peers that are a little behind; 4096 when left out. */
  readonly memorySlots?: number;
}

/**
 * What a restarted node knows from its disk. The runtime executes everything up to `decidedUpTo` from its own log; the core
 * delivers from `decidedUpTo + 1` on and counts what comes before as applied.
 */
export interface RecoveredPaxosState {
  readonly promised: Ballot;
  readonly decidedUpTo: Slot;
  /** The highest accepted entry of every slot that is on disk from `decidedUpTo + 1` on, ascending. */
  readonly accepted: readonly PaxosEntry[];
  /** Slots above `decidedUpTo` in which something was accepted that the disk has lost. Never counted as empty. */
  readonly faulty: readonly FaultySlot[];
}

/**
 * A record that must reach the disk. The core numbers records consecutively (`sequence`), from 1 at each process start.
 */
export type DurablePaxosRecord =
  | { readonly kind: 'promised'; readonly ballot: Ballot }
  | { readonly kind: 'accepted'; readonly entry: PaxosEntry }
  /**
   * Not a vote, so a crash may lose this record without harm, and only snapshots wait for it. The entries up to `upTo`,
   * or a snapshot of them, are on disk.
   */
  | { readonly kind: 'decided'; readonly upTo: Slot };

export type PaxosCoreInput =
  /** Drives every timer; five times a heartbeat interval, but not needed before `PaxosCore.restsUntilMs`. */
  | { readonly kind: 'tick' }
  | { readonly kind: 'message'; readonly from: MemberSlot; readonly message: PeerMessage }
  /** Every record with sequence ≤ `upTo` is on disk. */
  | { readonly kind: 'durable'; readonly upTo: number }
  /** The runtime executed everything up to and including this slot. */
  | { readonly kind: 'applied'; readonly upTo: Slot }
  /** A transport connection to this member went up or down: a hint that only ever speeds things up. */
  | { readonly kind: 'link'; readonly member: MemberSlot; readonly up: boolean }
  /**
   * A client request received by this node. It is proposed here or forwarded, and retried under a new leader until it
   * is decided. No two requests may have the same value bytes (commands carry their request id): the core recognizes a
   * decided request by its bytes. Without a leader it is refused after four election timeouts, or `waitMs` if that is longer.
   */
  | { readonly kind: 'propose'; readonly request: RequestId; readonly value: Uint8Array; readonly waitMs?: number }
  /** Asks this node, which must lead, to reserve a slot (reservations.ts). Answered by `slotReserved` or `refuse`. */
  | { readonly kind: 'reserve'; readonly request: RequestId }
  /** The value for a reserved slot. */
  | { readonly kind: 'fill'; readonly request: RequestId; readonly value: Uint8Array }
  /** The client has gone or timed out, so the request is not sent again. It is refused if it was never sent; otherwise it may still be chosen. */
  | { readonly kind: 'abandon'; readonly request: RequestId }
  | { readonly kind: 'read'; readonly request: RequestId }
  | { readonly kind: 'transfer'; readonly target: MemberSlot }
  /**
   * Answer to a `readLog` effect: decided entries from the runtime's log, ascending and consecutive; empty when it
   * failed. `snapshotSlot` is the slot of the newest snapshot when the log cannot supply `fromSlot` (trimmed, damaged,
   * or known from a snapshot alone), else 0.
   */
  | {
      readonly kind: 'logRead';
      readonly to: MemberSlot;
      readonly fromSlot: Slot;
      readonly entries: readonly PaxosEntry[];
      readonly snapshotSlot: Slot;
    }
  /**
   * Asks this node, which must lead, for the next configuration. Ends with a `configurationChanged` event or `reconfigureRefused`. A
   * refusal is final, except `leadershipLost`: then the change may still come into force.
   */
  | { readonly kind: 'reconfigure'; readonly change: ConfigurationChange }
  /**
   * A `fetchSnapshot` effect succeeded: the state machine is durably at `slot`, and `configuration` applies to later
   * slots. The core asks `restFrom` for the later entries at once; without `restFrom`, it asks at the next accept or
   * heartbeat round.
   */
  | {
      readonly kind: 'snapshotInstalled';
      readonly slot: Slot;
      readonly configuration: Configuration;
      /** The latest barrier that the snapshot covers. */
      readonly barrier: Barrier | null;
      readonly restFrom?: MemberSlot;
    }
  /** A `fetchSnapshot` effect failed; the core retries, possibly with another peer. */
  | { readonly kind: 'snapshotFailed'; readonly slot: Slot }
  /** Whether the member has watchers or serializable reads. It affects only how soon the member learns of decisions. */
  | { readonly kind: 'localReaders'; readonly member: MemberSlot; readonly hasLocalReaders: boolean }
  /** This node's own health measurements; sent once a second or when they change significantly. */
  | { readonly kind: 'health'; readonly health: NodeHealth };

export type PaxosCoreEffect =
  | { readonly kind: 'send'; readonly to: MemberSlot; readonly message: PeerMessage; readonly afterDurable: number }
  | { readonly kind: 'persist'; readonly sequence: number; readonly record: DurablePaxosRecord }
  /** A decided entry, in slot order and once per process run. Execute it, then report `applied`. */
  | { readonly kind: 'deliver'; readonly entry: PaxosEntry }
  /** All earlier slots are applied, and nothing more is proposed until `fill`, which must follow at once. */
  | { readonly kind: 'slotReserved'; readonly request: RequestId; readonly slot: Slot }
  /** A linearizable read may be answered once applied ≥ readSlot. */
  | { readonly kind: 'readReady'; readonly request: RequestId; readonly readSlot: Slot }
  /** The request was certainly not and will never be proposed by this node on behalf of the client. */
  | { readonly kind: 'refuse'; readonly request: RequestId; readonly reason: 'busy' | 'noLeader' }
  /**
   * The request may or may not have been applied, in slots that a snapshot skipped or in a slot that it had reserved
   * under a leadership that has ended: no further effect will mention it.
   */
  | { readonly kind: 'lost'; readonly request: RequestId }
  /** A peer asks for decided entries that the core no longer keeps in memory. */
  | { readonly kind: 'readLog'; readonly to: MemberSlot; readonly fromSlot: Slot; readonly maxBytes: number }
  /**
   * A peer answered with its snapshot instead of its log. Fetch the snapshot at this slot or a later one, from this peer
   * first, or finish an earlier fetch that is still ahead of this node. The effect is repeated after a long time
   * without `snapshotInstalled` or `snapshotFailed`; a fetch that is still making progress continues.
   */
  | { readonly kind: 'fetchSnapshot'; readonly from: MemberSlot; readonly slot: Slot }
  | { readonly kind: 'event'; readonly event: PaxosCoreEvent };

/** Protocol events for the timeline; never needed for correctness. */
export type PaxosCoreEvent =
  | {
      readonly kind: 'electionStarted';
      readonly ballot: Ballot;
      readonly reason: 'noLeader' | 'transfer' | 'reconfigured';
    }
  | { readonly kind: 'becameLeader'; readonly ballot: Ballot; readonly fromSlot: Slot }
  | {
      readonly kind: 'steppedDown';
      readonly ballot: Ballot;
      readonly reason: 'noQuorum' | 'higherBallot' | 'transfer' | 'reconfigured';
    }
  | { readonly kind: 'leaderChanged'; readonly leader: MemberSlot; readonly ballot: Ballot }
  | { readonly kind: 'transferFailed'; readonly target: MemberSlot; readonly reason: string }
  /** From the next slot on this configuration is in force here. Comes after the `deliver` of its stop entry. */
  | { readonly kind: 'configurationChanged'; readonly configuration: Configuration; readonly slot: Slot }
  | {
      readonly kind: 'reconfigureRefused';
      readonly change: ConfigurationChange;
      readonly refusal: MemberChangeRefusal | 'leadershipLost';
      readonly reason: string;
    }
  /** The leader hands over because its own disk or event loop is much worse than the target's. */
  | { readonly kind: 'handingOver'; readonly target: MemberSlot; readonly reason: 'slowDisk' | 'slowLoop' | 'diskFull' }
  /** A promise from `from` reported an accepted value in a slot too far above all others; it was dropped. */
  | { readonly kind: 'absurdPromise'; readonly from: MemberSlot; readonly slot: Slot }
  /**
   * `from` decided a value that differs from the one accepted here under the same or a later ballot. This node did not
   * learn it.
   */
  | { readonly kind: 'contradicted'; readonly from: MemberSlot; readonly slot: Slot }
  /** A value came from `from` that does not match its digest; it was dropped and will be sent again. */
  | { readonly kind: 'digestMismatch'; readonly from: MemberSlot; readonly slot: Slot };

/** The core's state at the time of the call, for status reports and samples. */
export interface PaxosCoreStatus {
  readonly role: 'leader' | 'candidate' | 'follower';
  readonly believedLeader: MemberSlot;
  readonly leaderBallot: Ballot;
  readonly promised: Ballot;
  readonly decidedUpTo: Slot;
  readonly appliedUpTo: Slot;
  /** Highest slot with an accepted value here. */
  readonly acceptedUpTo: Slot;
  readonly quorumConnected: boolean;
  readonly configuration: Configuration;
  /** Slots whose accepted value the disk lost and that are not decided here yet. */
  readonly faultySlots: number;
  /** A description of why this node lags behind the decided slots; null while it keeps up. */
  readonly behind: string | null;
  readonly undecidedSlots: number;
  readonly pendingRequests: number;
  readonly transferTarget: MemberSlot;
  readonly peers: readonly {
    readonly member: MemberSlot;
    /** Milliseconds since anything was received from this member; null when never. */
    readonly heardMsAgo: number | null;
    readonly roundTripMs: number | null;
    readonly decidedUpTo: Slot;
    readonly isDiskFull: boolean;
  }[];
}

/** The rate of ticks while the core is not resting. */
export const TICKS_PER_HEARTBEAT = 5;

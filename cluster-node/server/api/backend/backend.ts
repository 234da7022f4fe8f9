/**
 * What the client API needs from the node. `cluster-node/main/node.ts` implements it over the real core; tests of the API
 * may implement it over a single machine.
 */
import type { Ballot, MemberSlot, Slot } from '../../../shared/contract/cluster/ballot.ts';
import type { ConfigurationChange, Member } from '../../../shared/contract/cluster/configuration.ts';
import type { MemberChangeOutcome } from '../../../shared/contract/calls/member-call.ts';
import type { MemberAddress } from '../../../shared/contract/cluster/node-config.ts';
import type { PeerRelease } from '../../../shared/contract/cluster/peer-release.ts';
import type { EncodedAuthor } from '../../../shared/contract/clients/stamp.ts';
import type { ObservedChange } from '../../../shared/contract/common/observed-change.ts';
import type { KvOperation } from '../../../kv/command.ts';
import type { KvOperationResult } from '../../../kv/execute.ts';
import type { KeyValueMachine } from '../../../kv/machine.ts';
import type { WatchRegistry } from '../../../kv/watches.ts';
import type { ClientMeter } from '../../../monitoring/metrics/clients/client-meter.ts';
import type { KeyedClient } from '../../../monitoring/metrics/clients/counted-call.ts';
import type { UnavailableReason } from '../../../monitoring/recorder/tally.ts';
import type { AgedClientLimits } from '../../../shared/contract/clients/client-limits.ts';
import type { ServiceSummary, StandbyNodeNote } from '../../../shared/contract/clients/service-summary.ts';
import type { RevokedCertificate } from '../../../shared/contract/cluster/trust.ts';

/** The wait for a leader ends this long before the deadline, so that the client learns that nothing has happened. */
export const TIME_TO_ANSWER_MS = 250;

/** As in etcd, a call waits for the cluster for at most this long. */
export const MAX_CALL_TIMEOUT_MS = 7000;

export class NodeUnavailableError extends Error {
  override readonly name = 'NodeUnavailableError';
  readonly reason: UnavailableReason;
  /** False when the operation was certainly not proposed; true when it may still be applied. */
  readonly mayHaveHappened: boolean;
  constructor(reason: NodeUnavailableError['reason'], mayHaveHappened: boolean) {
    super(`the node cannot answer now: ${reason}`);
    this.reason = reason;
    this.mayHaveHappened = mayHaveHappened;
  }
}

/** The state at one slot, which can be read while the node keeps running. Holds memory until it is read or closed. */
export interface SnapshotSource {
  readonly slot: Slot;
  readonly revision: number;
  /**
   * A snapshot file (storage/snapshot-file.ts) in chunks of about 256 KiB. Most chunks are empty, because each step
   * does only a little work.
   */
  readonly bytes: Iterable<Uint8Array>;
  /** May be called at any time, and more than once. */
  readonly close: () => void;
}

/** Hashes with bcrypt. Both methods reject with NodeUnavailableError while too many calls are queued. */
export interface PasswordHasher {
  hash(password: string): Promise<string>;
  matches(password: string, hash: string, caller?: PasswordCaller): Promise<boolean>;
}

export interface PasswordCaller {
  readonly owner: KeyedClient;
  /** A check whose callers have all gone is dropped, and rejects. */
  readonly isCallerGone: () => boolean;
}

/**
 * The call that a write belongs to. The write is not sent once the client has left or the deadline has passed. This takes
 * the place of an AbortSignal, which is too expensive to create for every put.
 */
export interface ClientCall {
  /** How the client left without its answer. null: it has not. */
  readonly departure: 'cancelled' | 'timedOut' | null;
  /** Monotonic. */
  readonly deadlineMs: number;
  /**
   * The node sets `proposal` and `onDeparture` for the latest write. When the client leaves, `onDeparture` is called
   * with `proposal`.
   */
  proposal: number;
  onDeparture: ((proposal: number) => void) | null;
}

/** On whose behalf the node writes or reads. It is left out for the node's own requests. */
export interface Requester {
  readonly user?: string | undefined;
  /** Only a console can commit a restore or recovery. */
  readonly isConsole?: boolean;
  /** Needed for operations that change keys. */
  readonly author?: EncodedAuthor;
  /** When a standby's source made the change. */
  readonly atUnixMs?: number;
  /** The request waits for a leader until its timeout. Other requests are refused after four election timeouts. */
  readonly isPatient: boolean;
  /** Left out for a write that must happen even if the client has gone. */
  readonly call?: ClientCall | undefined;
  /**
   * Returns the part of the operation to write to the log. It is called while the machine is in exactly the state that
   * the entry will be applied to, and must not throw. Such a request requires this node to be the leader, and is not
   * retried.
   */
  readonly narrow?: () => KvOperation;
}

export interface ClientApiBackend {
  readonly clusterId: string;
  /** From 1; see contract/cluster/generation.ts. */
  readonly generation: number;
  /** Leases that were last renewed up to this slot are left to expire; see contract/cluster/generation.ts. 0: none. */
  readonly takenBackTo: Slot;
  readonly self: MemberAddress;
  readonly members: readonly Member[];
  readonly nextMemberSlot: MemberSlot;
  /** True for this node itself. */
  isConnected(member: MemberSlot): boolean;
  /** Asks the leader, wherever it is. */
  changeMembers(change: ConfigurationChange, timeoutMs: number, call?: ClientCall): Promise<MemberChangeOutcome>;
  readonly machine: KeyValueMachine;
  /** The size at which the database refuses puts. null: unknown yet. */
  readonly quotaBytes: number | null;
  /** Watchers of keys. They stay when the machine is replaced. */
  readonly watches: WatchRegistry;
  readonly passwords: PasswordHasher;
  readonly revoked: readonly RevokedCertificate[];
  /** For the cluster's standbys. `summary` null: the node cannot read its duties. */
  readonly service?: { limits(): AgedClientLimits; summary(): ServiceSummary | null } | undefined;
  readonly outdatedStandbys?: { hear(node: StandbyNodeNote): void };
  /** The release that the member ran when it last connected to this node; null if it never has. */
  releaseOf(member: MemberSlot): PeerRelease | null;
  /** The minimum duration of a lease. */
  readonly minLeaseSeconds: number;
  /** Whole seconds; null: unknown yet. If another node leads, the lease may end sooner. */
  leaseSecondsLeft(id: bigint): number | null;
  /** The ballot that this node follows or leads under; 0: none. */
  readonly leaderBallot: Ballot;
  /** This node's data is not the cluster's, or may not be, so it serves no clients. */
  readonly isShut: boolean;
  /** The node refuses changes until a console finishes the recovery that has started it. */
  readonly awaitsCommit: boolean;
  /** This node knows that its cluster was replaced, and refuses clients although its log lacks the freeze so far. */
  readonly isFreezing?: boolean;
  /** This node has too many unsynced bytes to accept more log entries. Its clients should use another node. */
  readonly isDiskBacklogged: boolean;
  /**
   * null: a call may begin now. Otherwise the call waits for the promise, a few seconds at most, while the node is
   * compared with the others. Rejects with NodeUnavailableError.
   */
  admission(): Promise<void> | null;
  /**
   * Replicates the operation and gives its result once it is applied on this node: exactly once, however often the
   * leader changes meanwhile. Rejects with NodeUnavailableError. This and the following calls may exceed their timeout
   * by 100 ms or one tick of the node. If the client leaves after the operation was sent, this still waits for the result.
   */
  propose(operation: KvOperation, timeoutMs: number, by?: Requester): Promise<KvOperationResult>;
  /** Resolves when this node's machine has applied everything that was acknowledged anywhere before the call. */
  readBarrier(timeoutMs: number, by?: Pick<Requester, 'isPatient'>): Promise<void>;
  /** A client reads without `readBarrier`, so this node should learn of decisions without delay. */
  onLocalRead(): void;
  /** A standby or the successor of this cluster has called. */
  onStandbyCall(): void;
  /** A crowd of clients waits to connect, so holders of leases may be unable to renew them. */
  onOverload(): void;
  status(): {
    readonly believedLeader: MemberSlot;
    readonly decidedUpTo: Slot;
    readonly appliedUpTo: Slot;
  };
  /** `failed`: the hand-over certainly did not happen; `unknown`: it may still happen. */
  handOver(to: MemberSlot, timeoutMs: number): Promise<'transferred' | 'notLeader' | 'failed' | 'unknown'>;
  /** Problems of every member that this node knows of: a full disk, or a state that differs from the majority's. */
  troubles(): readonly { readonly nodeId: string; readonly noSpace: boolean; readonly corrupt: boolean }[];
  /** The state as this node has applied it now. */
  snapshot(): SnapshotSource;
  /** The node's figures as Prometheus' text. */
  metrics(): string;
  readonly meter: ClientMeter;
  /** Counts an acknowledged write or an answered read of keys. */
  observe(kind: 'write' | 'read', latencyMs: number): void;
  /** A client has changed users, roles or members. */
  onChanged?(change: ObservedChange): void;
  /** Counts a write that failed before it reached `propose`, which counts its own failures. */
  onWriteFailed(reason: UnavailableReason): void;
}

/** What a standby's leader works with: its source, its own node and a clock. A simulation replaces all three. */
import type { AuthData } from '../../kv/admin/admin-change.ts';
import type { KvOperation } from '../../kv/command.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import type { StoredStamp } from '../../kv/stamps.ts';
import type { StandbyOutcome } from '../../kv/standby.ts';
import type { AgedClientLimits } from '../../shared/contract/clients/client-limits.ts';
import type { StandbyStop } from '../../shared/contract/clients/standby.ts';
import type { RevokedCertificate } from '../../shared/contract/cluster/trust.ts';
import type { KeyValue } from '../../shared/contract/etcd/kv.ts';
import type { RangeRequest, WatchResponse } from '../../shared/contract/etcd/rpc.ts';
import type { FormerSourceNotes } from './former-source-notes.ts';

/** Every call has a timeout, and rejects with an error that names the endpoint and the cause. */
export interface SourceAccess {
  readonly id: string;
  /** The revision that includes every acknowledged write. */
  revision(): Promise<number>;
  /** The changes of all keys. The stream ends when its consumer leaves it. */
  watch(fromRevision: number): AsyncIterable<WatchResponse>;
  /** The stamps of this revision and some later ones. null: the source reports none. */
  stamps(fromRevision: number): Promise<readonly (StoredStamp | null)[] | null>;
  /** null: the revision is compacted, or in the future. */
  range(request: Partial<RangeRequest>): Promise<KeyValue[] | null>;
  leaseIds(): Promise<bigint[]>;
  /** `leftSeconds` is negative once the lease has expired. null: the source does not have it. */
  lease(id: bigint): Promise<{ readonly ttl: number; readonly leftSeconds: number } | null>;
  /** null: the users and roles are as `known`. `isThorough`: also finds a new password at etcd 3.4, by a snapshot. */
  changedUsers(known: AuthData, options: { isThorough: boolean }): Promise<AuthData | null>;
  /** The members that have a CORRUPT alarm. */
  corruptAlarms(): Promise<bigint[]>;
  setCorruptAlarm(memberId: bigint, isActive: boolean): Promise<void>;
  /** Tries a change that can have no effect. etcd may accept changes although it lists a CORRUPT alarm. */
  acceptsChanges(): Promise<boolean>;
  /** null: the source is not a Synod cluster. */
  synodFacts(): Promise<{
    readonly isStandby: boolean;
    readonly revoked: readonly RevokedCertificate[];
    readonly limits?: AgedClientLimits | undefined;
    readonly signers?: readonly string[] | undefined;
  } | null>;
}

export interface StandbyNodeAccess {
  /** It is replaced when a snapshot comes from a peer. */
  readonly machine: KeyValueMachine;
  /** Identifies the standby in its freezes. */
  readonly freezeId: number;
  /** A rejection leaves open whether the command is applied. `stamp`: as the source has recorded it. */
  propose(
    operation: Extract<KvOperation, { kind: 'follow' | 'standby' }>,
    stamp?: StoredStamp | null,
  ): Promise<StandbyOutcome>;
  /** Resolves when the machine has applied everything that was decided before the call. */
  catchUp(): Promise<void>;
  addSigner(signer: string): Promise<void>;
  revoke(certificates: readonly RevokedCertificate[]): void;
  limit(limits: AgedClientLimits): void;
}

export interface StandbyClock {
  nowMs(): number;
  nowUnixMs(): number;
  /** Never rejects. */
  sleep(ms: number): Promise<void>;
}

export interface StandbyDeps {
  readonly source: SourceAccess;
  readonly node: StandbyNodeAccess;
  readonly clock: StandbyClock;
  readonly notes: FormerSourceNotes;
  /** Aborts when the node no longer leads. */
  readonly signal: AbortSignal;
}

/** Following cannot go on without replacing the standby's data. */
export class StandbyStopError extends Error {
  override readonly name = 'StandbyStopError';
  readonly stop: StandbyStop;
  constructor(stop: StandbyStop, message: string) {
    super(message);
    this.stop = stop;
  }
}

/** Executes the two commands of a standby's leader: a revision of the source, and a change of everything else. */
import { encodeProtobufMessage } from '../shared/basics/encode-message.ts';
import { parseLeaseId } from '../shared/contract/clients/inspection.ts';
import { isStandbyStage } from '../shared/contract/clients/standby.ts';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { TxnRequest } from '../shared/contract/etcd/rpc.ts';
import type { StandbyChange } from './admin/admin-change.ts';
import type { StandbyState } from './admin/standby-state.ts';
import type { WorkSteps } from './steps.ts';
import type { MvccStore } from './store.ts';
import { executeTxn } from './transaction.ts';

/** One revision of the source. */
export interface FollowedRevision {
  readonly revision: number;
  /** Makes the revision's changes, if its comparisons show that the keys are as they were at the source. */
  readonly txn: TxnRequest;
  /** The revision deletes all keys of this lease, which are too many to list. 0: it does not. */
  readonly endedLease: bigint;
}

/** `outdated`: another command came first, and this one has changed nothing. `differs`: the source had other keys. */
export type StandbyOutcome = 'applied' | 'outdated' | 'differs';

/** An event names a lease without its time to live. Until that is known, the lease has this one, which few really have. */
export const UNKNOWN_LEASE_SECONDS = 61;
const HEAD_BYTES = 16;

interface Entry {
  readonly store: MvccStore;
  readonly admin: {
    readonly standby: StandbyState | null;
    changeStandby(change: StandbyChange, slot: Slot, revision: number): void;
  };
  readonly slot: Slot;
}

/** After `head`: the revision and the lease in eight bytes each, big-endian, and then etcd's transaction. */
export function encodeFollowedRevision({ revision, endedLease, txn }: FollowedRevision, head: Uint8Array): Uint8Array {
  const numbers = Buffer.allocUnsafe(HEAD_BYTES);
  numbers.writeBigInt64BE(BigInt(revision), 0);
  numbers.writeBigInt64BE(endedLease, 8);
  return encodeProtobufMessage(TxnRequest, txn, Buffer.concat([head, numbers]));
}

export function decodeFollowedRevision(bytes: Uint8Array): FollowedRevision {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const txn = TxnRequest.decode(bytes.subarray(HEAD_BYTES));
  return { revision: Number(view.getBigInt64(0)), endedLease: view.getBigInt64(8), txn };
}

/** Applies only the next revision, so that a new leader may repeat one. */
export function* applyFollowedRevision(
  { revision, txn, endedLease }: FollowedRevision,
  { store, admin, slot }: Entry,
): WorkSteps<StandbyOutcome> {
  if (!isStandbyStage(admin.standby?.stage) || revision !== store.revision + 1) return 'outdated';
  for (const { request } of txn.success) {
    const id = request?.$case === 'requestPut' ? request.value.lease : 0n;
    if (id !== 0n && store.leases.get(id) === undefined)
      store.leases.grant({ id, ttl: UNKNOWN_LEASE_SECONDS, renewedAt: slot });
  }
  if (endedLease !== 0n) yield* store.endLease(endedLease);
  else yield* executeTxn(store, txn, () => null);
  return store.visibleRevision === revision ? 'applied' : 'differs';
}

export function applyStandbyChange(change: StandbyChange, { store, admin, slot }: Entry): StandbyOutcome {
  if (change.after !== admin.standby?.version) return 'outdated';
  // After the promotion, users and leases belong to the clients.
  if (change.set === undefined && !isStandbyStage(admin.standby.stage)) return 'outdated';
  const { leases = [], endedLeases = [], compactTo = -1, revisionBump } = change;
  for (const [text, ttl] of leases) {
    const id = parseLeaseId(text);
    if (store.leases.get(id) === undefined) store.leases.grant({ id, ttl, renewedAt: slot });
    else store.leases.setTimeToLive(id, ttl);
  }
  for (const id of endedLeases.map(parseLeaseId)) if (store.leases.get(id)?.keys.size === 0) store.leases.remove(id);
  if (compactTo > store.compactedUpTo && compactTo <= store.revision) store.compact(compactTo);
  admin.changeStandby(change, slot, store.revision);
  if (revisionBump !== undefined) store.raiseRevision(revisionBump);
  return 'applied';
}

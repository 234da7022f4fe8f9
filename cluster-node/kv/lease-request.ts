/**
 * Log entries for which etcd has no message: lease renewals (eight bytes each) and lease expiries (sixteen bytes each).
 * Numbers are big-endian. Also the grantor of a lease, for which etcd's message has no field.
 */
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire';
import type { EncodedAuthor } from '../shared/contract/clients/stamp.ts';
import type { Slot } from '../shared/contract/cluster/ballot.ts';

/**
 * A node's claim that a lease has expired. It takes effect only if the log has not renewed the lease since this slot.
 */
export interface LeaseExpiry {
  readonly id: bigint;
  readonly renewedAt: Slot;
}

const ID_BYTES = 8;
const END_BYTES = 16;
/** Protobuf field 15, length-delimited. It comes before etcd's fields, and etcd's decoder skips it. */
const GRANTOR_TAG = (15 << 3) | 2;

export function appendLeaseGrantor(head: Uint8Array, grantor: EncodedAuthor | undefined): Uint8Array {
  if (grantor === undefined) return head;
  return Buffer.concat([head, new BinaryWriter().uint32(GRANTOR_TAG).string(grantor).finish()]);
}

export function decodeLeaseGrantor(request: Uint8Array): { grantor?: EncodedAuthor } {
  return request[0] === GRANTOR_TAG ? { grantor: new BinaryReader(request.subarray(1)).string() } : {};
}

export function encodeLeaseRenewals(ids: readonly bigint[]): Uint8Array {
  const bytes = Buffer.allocUnsafe(ids.length * ID_BYTES);
  ids.forEach((id, at) => bytes.writeBigInt64BE(id, at * ID_BYTES));
  return bytes;
}

/** Throws RangeError for malformed bytes; likewise `decodeLeaseExpiries`. */
export function decodeLeaseRenewals(bytes: Uint8Array): bigint[] {
  const view = viewOf(bytes, ID_BYTES);
  return Array.from({ length: bytes.length / ID_BYTES }, (_, at) => view.getBigInt64(at * ID_BYTES));
}

export function encodeLeaseExpiries(ends: readonly LeaseExpiry[]): Uint8Array {
  const bytes = Buffer.allocUnsafe(ends.length * END_BYTES);
  ends.forEach(({ id, renewedAt }, at) => {
    bytes.writeBigInt64BE(id, at * END_BYTES);
    bytes.writeBigUInt64BE(BigInt(renewedAt), at * END_BYTES + ID_BYTES);
  });
  return bytes;
}

export function decodeLeaseExpiries(bytes: Uint8Array): LeaseExpiry[] {
  const view = viewOf(bytes, END_BYTES);
  return Array.from({ length: bytes.length / END_BYTES }, (_, at) => ({
    id: view.getBigInt64(at * END_BYTES),
    renewedAt: Number(view.getBigUint64(at * END_BYTES + ID_BYTES)),
  }));
}

function viewOf(bytes: Uint8Array, recordBytes: number): DataView {
  if (bytes.length % recordBytes !== 0) throw new RangeError(`${bytes.length} bytes are no records of ${recordBytes}`);
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

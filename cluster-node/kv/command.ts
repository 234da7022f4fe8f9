/**
 * What a slot of the log carries: one client command, an envelope of 22 bytes and the etcd request in protobuf.
 *
 *   byte 0       format version: 1, or 3 with a stamp
 *   byte 1       kind of operation, plus 128 if a user is named, plus 64 if it is large
 *   bytes 2-3    origin (member slot)
 *   bytes 4-9    boot of the origin
 *   bytes 10-15  sequence of the request
 *   bytes 16-21  acknowledgedBelow
 *   then         in format 3: the time in 6 bytes (Unix milliseconds), the length of the author in 2, and the author
 *   then         if a user is named: the length of the name in 4 bytes, and the name in UTF-8
 *   then         the request: etcd's, or what lease-request.ts, standby.ts or admin/admin-change.ts says
 *
 * Numbers are big-endian and unsigned. The envelope lets every node apply a request once, however often it was proposed.
 */
import { encodeProtobufMessage } from '../shared/basics/encode-message.ts';
import {
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  TxnRequest,
} from '../shared/contract/etcd/rpc.ts';
import type { RequestId } from '../shared/contract/cluster/peer.ts';
import type { EncodedAuthor } from '../shared/contract/clients/stamp.ts';
import { type AdminChange, adminChangeSchema, type StandbyChange, standbyChangeSchema } from './admin/admin-change.ts';
import {
  decodeLeaseExpiries,
  decodeLeaseRenewals,
  encodeLeaseExpiries,
  encodeLeaseRenewals,
  decodeLeaseGrantor,
  type LeaseExpiry,
  appendLeaseGrantor,
} from './lease-request.ts';
import { decodePut, encodePut } from './put-request.ts';
import type { StoredStamp } from './stamps.ts';
import { decodeFollowedRevision, encodeFollowedRevision, type FollowedRevision } from './standby.ts';

/** A change of keys or leases, requested by a client or, for expired leases, by a node's clock. */
export type KvOperation = Change & {
  /** The operation exceeds the default limits (check.ts). Every node refuses too many operations without this flag. */
  readonly isLarge?: true;
};

type Change =
  | { readonly kind: 'put'; readonly request: PutRequest }
  | { readonly kind: 'deleteRange'; readonly request: DeleteRangeRequest }
  | { readonly kind: 'txn'; readonly request: TxnRequest }
  | { readonly kind: 'compact'; readonly request: CompactionRequest }
  /** `grantor` is logged only if the command has no stamp, which would name the same author. */
  | { readonly kind: 'leaseGrant'; readonly request: LeaseGrantRequest; readonly grantor?: EncodedAuthor }
  | { readonly kind: 'leaseRevoke'; readonly request: LeaseRevokeRequest }
  /** IDs of the leases whose time to live restarts now. */
  | { readonly kind: 'leaseRenew'; readonly request: readonly bigint[] }
  | { readonly kind: 'leaseEnd'; readonly request: readonly LeaseExpiry[] }
  | { readonly kind: 'admin'; readonly request: AdminChange }
  /**
   * Corrects the clock. If the last stamp's time is still `wrongUnixMs`, all stamps later than this command's are set
   * back to its time.
   */
  | { readonly kind: 'clock'; readonly request: { readonly wrongUnixMs: number } }
  /** Only the log of a standby has these two. */
  | { readonly kind: 'follow'; readonly request: FollowedRevision }
  | { readonly kind: 'standby'; readonly request: StandbyChange };

export interface CommandEnvelope {
  readonly request: RequestId;
  /** The origin has finished all lower sequences of this boot. An integer in [0, 2^48), at most `sequence`. */
  readonly acknowledgedBelow: number;
  /**
   * The user whose permissions apply; empty: nobody has logged in. Absent until the log has had an `admin` operation.
   */
  readonly user?: string | undefined;
  /** Absent: the cluster does not record changes. */
  readonly stamp?: StoredStamp | undefined;
}

export interface KvCommand extends CommandEnvelope {
  readonly operation: KvOperation;
}

/** A decided value that is not a valid command: this node's log is incompatible with this program. */
export class CommandFormatError extends Error {
  override readonly name = 'CommandFormatError';
}

const FORMAT_VERSION = 1;
/** Version 2 is skipped, because a value whose first byte is 2 is a configuration. */
const STAMPED_VERSION = 3;
const ENVELOPE_BYTES = 22;
const TIME_BYTES = 6;
const AUTHOR_AT = ENVELOPE_BYTES + TIME_BYTES + 2;
const NAMES_USER = 128;
const IS_LARGE = 64;
const USER_LENGTH_BYTES = 4;
const kinds = [
  'put',
  'deleteRange',
  'txn',
  'compact',
  'leaseGrant',
  'leaseRevoke',
  'leaseRenew',
  'leaseEnd',
  'admin',
  'clock',
  'follow',
  'standby',
] as const;

/** The bytes to propose. Never empty: an empty value is the log's no-op. */
export function encodeCommand(envelope: CommandEnvelope, operation: KvOperation): Uint8Array {
  const { stamp, user } = envelope;
  const headBytes = endOfStamp(stamp) + (user === undefined ? 0 : USER_LENGTH_BYTES + Buffer.byteLength(user));
  const put = operation.kind === 'put' ? encodePut(operation.request, headBytes) : null;
  if (put !== null) return writeEnvelope(put, envelope, operation);
  const head = writeEnvelope(Buffer.allocUnsafe(headBytes), envelope, operation);
  switch (operation.kind) {
    case 'put':
      return encodeProtobufMessage(PutRequest, operation.request, head);
    case 'deleteRange':
      return encodeProtobufMessage(DeleteRangeRequest, operation.request, head);
    case 'txn':
      return encodeProtobufMessage(TxnRequest, operation.request, head);
    case 'compact':
      return encodeProtobufMessage(CompactionRequest, operation.request, head);
    case 'leaseGrant':
      return encodeProtobufMessage(
        LeaseGrantRequest,
        operation.request,
        stamp ? head : appendLeaseGrantor(head, operation.grantor),
      );
    case 'leaseRevoke':
      return encodeProtobufMessage(LeaseRevokeRequest, operation.request, head);
    case 'leaseRenew':
      return Buffer.concat([head, encodeLeaseRenewals(operation.request)]);
    case 'leaseEnd':
      return Buffer.concat([head, encodeLeaseExpiries(operation.request)]);
    case 'follow':
      return encodeFollowedRevision(operation.request, head);
    case 'admin':
    case 'standby':
      return Buffer.concat([head, Buffer.from(JSON.stringify(operation.request))]);
    case 'clock': {
      const time = Buffer.allocUnsafe(TIME_BYTES);
      putNumber(time, 0, TIME_BYTES, operation.request.wrongUnixMs);
      return Buffer.concat([head, time]);
    }
  }
}

function endOfStamp(stamp: StoredStamp | undefined): number {
  return stamp === undefined ? ENVELOPE_BYTES : AUTHOR_AT + stamp.author.length;
}

function writeEnvelope<Bytes extends Uint8Array>(
  bytes: Bytes,
  { request, acknowledgedBelow, user, stamp }: CommandEnvelope,
  { kind, isLarge }: KvOperation,
): Bytes {
  bytes[0] = stamp === undefined ? FORMAT_VERSION : STAMPED_VERSION;
  bytes[1] = kinds.indexOf(kind) + 1 + (isLarge ? IS_LARGE : 0);
  putNumber(bytes, 2, 4, request.origin);
  putNumber(bytes, 4, 10, request.boot);
  putNumber(bytes, 10, 16, request.sequence);
  putNumber(bytes, 16, 22, acknowledgedBelow);
  if (stamp !== undefined) writeStamp(bytes, stamp);
  if (user === undefined) return bytes;
  const at = endOfStamp(stamp);
  const name = Buffer.from(user);
  bytes[1] += NAMES_USER;
  putNumber(bytes, at, at + USER_LENGTH_BYTES, name.length);
  bytes.set(name, at + USER_LENGTH_BYTES);
  return bytes;
}

function writeStamp(bytes: Uint8Array, { atUnixMs, author }: StoredStamp): void {
  putNumber(bytes, ENVELOPE_BYTES, ENVELOPE_BYTES + TIME_BYTES, atUnixMs);
  putNumber(bytes, ENVELOPE_BYTES + TIME_BYTES, AUTHOR_AT, author.length);
  for (let at = 0; at < author.length; at++) bytes[AUTHOR_AT + at] = author.charCodeAt(at);
}

/** Consecutive commands usually have the same author, so the last author's string is reused. */
let lastAuthor: EncodedAuthor = '';

function readStamp(bytes: Uint8Array): StoredStamp {
  const length = numberAt(bytes, ENVELOPE_BYTES + TIME_BYTES, AUTHOR_AT);
  if (!(AUTHOR_AT + length <= bytes.length)) throw new CommandFormatError('the command ends inside its stamp');
  let isSame = length === lastAuthor.length;
  for (let at = 0; isSame && at < length; at++) isSame = bytes[AUTHOR_AT + at] === lastAuthor.charCodeAt(at);
  if (!isSame) lastAuthor = Buffer.from(bytes.buffer, bytes.byteOffset + AUTHOR_AT, length).toString('latin1');
  return { atUnixMs: numberAt(bytes, ENVELOPE_BYTES, ENVELOPE_BYTES + TIME_BYTES), author: lastAuthor };
}

/**
 * Big-endian, from `start` to before `end`. Throws RangeError if the value does not fit, since these numbers identify a
 * request.
 */
function putNumber(bytes: Uint8Array, start: number, end: number, value: number): void {
  let rest = value;
  for (let at = end - 1; at >= start; at--) {
    bytes[at] = rest;
    rest = Math.floor(rest / 256);
  }
  if (rest !== 0) throw new RangeError(`${value} does not fit ${end - start} bytes`);
}

function numberAt(bytes: Uint8Array, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < end; at++) value = value * 256 + (bytes[at] as number);
  return value;
}

/** The time of a command, without decoding the rest. null: it has no stamp. */
export function commandTimeOf(bytes: Uint8Array): number | null {
  return bytes[0] === STAMPED_VERSION ? numberAt(bytes, ENVELOPE_BYTES, ENVELOPE_BYTES + TIME_BYTES) : null;
}

/** Whether the command renews leases, without decoding it. */
export function isLeaseRenewal(bytes: Uint8Array): boolean {
  return kinds[((bytes[1] ?? 0) % IS_LARGE) - 1] === 'leaseRenew';
}

/** Inverse of `encodeCommand`; the result shares the memory of `bytes`. Throws CommandFormatError. */
export function decodeCommand(bytes: Uint8Array): KvCommand {
  if (bytes.length < ENVELOPE_BYTES || (bytes[0] !== FORMAT_VERSION && bytes[0] !== STAMPED_VERSION))
    throw new CommandFormatError(
      `${bytes.length} bytes with format ${bytes[0]} are no command of format ${FORMAT_VERSION} or ${STAMPED_VERSION}`,
    );
  const kind = bytes[1] ?? 0;
  const namesUser = kind >= NAMES_USER;
  const stamp = bytes[0] === STAMPED_VERSION ? readStamp(bytes) : undefined;
  const userAt = endOfStamp(stamp) + USER_LENGTH_BYTES;
  const start = namesUser ? userAt + numberAt(bytes, endOfStamp(stamp), userAt) : endOfStamp(stamp);
  if (!(start <= bytes.length)) throw new CommandFormatError("the command ends inside its user's name");
  const operation = decodeRequest(kinds[(kind % IS_LARGE) - 1], bytes, start);
  return {
    request: { origin: numberAt(bytes, 2, 4), boot: numberAt(bytes, 4, 10), sequence: numberAt(bytes, 10, 16) },
    acknowledgedBelow: numberAt(bytes, 16, 22),
    user: namesUser ? Buffer.from(bytes.subarray(userAt, start)).toString() : undefined,
    stamp,
    operation: kind & IS_LARGE ? { ...operation, isLarge: true } : operation,
  };
}

function decodeRequest(kind: KvOperation['kind'] | undefined, bytes: Uint8Array, start: number): KvOperation {
  try {
    // Most commands are puts. Decoding them in place saves allocating a subarray.
    if (kind === 'put') return { kind, request: decodePut(bytes, start) };
    const body = bytes.subarray(start);
    switch (kind) {
      case 'deleteRange':
        return { kind, request: DeleteRangeRequest.decode(body) };
      case 'txn':
        return { kind, request: TxnRequest.decode(body) };
      case 'compact':
        return { kind, request: CompactionRequest.decode(body) };
      case 'leaseGrant':
        return { kind, request: LeaseGrantRequest.decode(body), ...decodeLeaseGrantor(body) };
      case 'leaseRevoke':
        return { kind, request: LeaseRevokeRequest.decode(body) };
      case 'leaseRenew':
        return { kind, request: decodeLeaseRenewals(body) };
      case 'leaseEnd':
        return { kind, request: decodeLeaseExpiries(body) };
      case 'admin':
        return { kind, request: adminChangeSchema.parse(JSON.parse(Buffer.from(body).toString())) };
      case 'clock':
        if (body.length !== TIME_BYTES) throw new RangeError(`it has ${body.length} bytes`);
        return { kind, request: { wrongUnixMs: numberAt(body, 0, TIME_BYTES) } };
      case 'follow':
        return { kind, request: decodeFollowedRevision(body) };
      case 'standby':
        return { kind, request: standbyChangeSchema.parse(JSON.parse(Buffer.from(body).toString())) };
      case undefined:
        throw new CommandFormatError('the command has an unknown kind');
    }
  } catch (error) {
    if (error instanceof CommandFormatError) throw error;
    throw new CommandFormatError(`the ${kind} request in the command cannot be decoded`, { cause: error });
  }
}

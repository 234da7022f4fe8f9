/**
 * What etcd keeps in the buckets of its database. Integers are big-endian.
 *
 *   key         revision → KeyValue. A revision is u64, "_", the change's number within it u64, and "t" for a deletion
 *   meta        scheduledCompactRev, finishedCompactRev → revision
 *   lease       id → Protobuf with the fields 1 (id) and 2 (seconds)
 *   auth        authEnabled → one byte; authRevision → u64
 *   authUsers   name → User
 *   authRoles   name → Role
 *
 * The other buckets describe members and alarms, which no restore keeps.
 */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { Role, User } from '../contract/etcd/auth.ts';
import { KeyValue } from '../contract/etcd/kv.ts';
import type { BoltEntry } from './bolt-format.ts';
import type { BoltReader } from './bolt-reader.ts';

/** A cluster that is restored from etcd's database begins with this slot. */
export const ETCD_IMPORT_SLOT = 1;

export const ETCD_REVISION_KEY_BYTES = 17;
const COMPACTION_KEYS = ['finishedCompactRev', 'scheduledCompactRev'];
/** A larger pair does not fit into a record of a node's snapshot. etcd's default limit is 1.5 MiB. */
const MAX_PAIR_BYTES = 11_000_000;
/** Leaves room below 2^53 for raising the revision. */
const MAX_REVISION = 2 ** 52;

export interface EtcdStoredLease {
  readonly id: bigint;
  readonly ttl: number;
}

/** Everything but the keys. */
export interface EtcdDatabaseMetadata {
  /** -1: nothing was compacted. */
  readonly compactedUpTo: number;
  readonly leases: readonly EtcdStoredLease[];
  readonly auth: {
    readonly isEnabled: boolean;
    readonly revision: number;
    readonly users: readonly User[];
    readonly roles: readonly Role[];
  };
}

export interface EtcdStoredChange {
  readonly revision: number;
  /** A deletion has only its key. The entry with which etcd's restore raises the revision does not even have a key. */
  readonly pair: KeyValue;
  /** Position of the encoded pair in the file. */
  readonly position: number;
  readonly bytes: number;
}

export function etcdRevisionKey(revision: number, change = 0, isDeletion = false): Buffer {
  const key = Buffer.allocUnsafe(ETCD_REVISION_KEY_BYTES + Number(isDeletion));
  writeEtcdRevisionKey({ revision, change, isDeletion }, key, 0);
  return key;
}

export function writeEtcdRevisionKey(
  { revision, change, isDeletion }: { revision: number; change: number; isDeletion: boolean },
  to: Buffer,
  at: number,
): void {
  to.writeUInt32BE(Math.floor(revision / 2 ** 32), at);
  to.writeUInt32BE(revision % 2 ** 32, at + 4);
  to[at + 8] = '_'.charCodeAt(0);
  to.writeUInt32BE(0, at + 9);
  to.writeUInt32BE(change, at + 13);
  if (isDeletion) to[at + ETCD_REVISION_KEY_BYTES] = 't'.charCodeAt(0);
}

/** Yields the changes, oldest first. Throws an error that names anything that a node cannot import. */
export function* readEtcdChanges(bolt: BoltReader): Generator<EtcdStoredChange, void, void> {
  if (!bolt.has('key')) throw new Error('it has no bucket "key", so it was not written by etcd');
  for (const { key, value, valueAt } of bolt.entries('key')) {
    const revision = revisionIn(key);
    if (value.length > MAX_PAIR_BYTES)
      throw new Error(
        `a key and its value at revision ${revision} have ${value.length} bytes, but Synod accepts at most ${MAX_PAIR_BYTES}`,
      );
    yield { revision, pair: KeyValue.decode(value), position: valueAt, bytes: value.length };
  }
}

export function readEtcdMetadata(bolt: BoltReader): EtcdDatabaseMetadata {
  // etcd finishes a scheduled compaction when it starts.
  const compactions = COMPACTION_KEYS.map((name) => bolt.get('meta', name)).filter((key) => key !== null);
  return {
    compactedUpTo: Math.max(-1, ...compactions.map(revisionIn)),
    leases: Array.from(bolt.entries('lease'), ({ value }) => decodeLease(value)),
    auth: {
      isEnabled: bolt.get('auth', 'authEnabled')?.[0] === 1,
      revision: Number(bolt.get('auth', 'authRevision')?.readBigUInt64BE() ?? 1),
      users: Array.from(bolt.entries('authUsers'), ({ value }) => User.decode(value)),
      roles: Array.from(bolt.entries('authRoles'), ({ value }) => Role.decode(value)),
    },
  };
}

/** All buckets but "key", each by key ascending. etcd's restore expects the empty ones, too. */
export function etcdMetadataBuckets({
  compactedUpTo,
  leases,
  auth,
}: EtcdDatabaseMetadata): Record<string, Iterable<BoltEntry>> {
  const named = (name: string, value: Uint8Array) => ({ key: Buffer.from(name), value });
  const sorted = (entries: BoltEntry[]) => entries.sort((a, b) => Buffer.compare(a.key, b.key));
  return {
    alarm: [],
    auth: [
      named('authEnabled', Uint8Array.of(Number(auth.isEnabled))),
      named('authRevision', i64(BigInt(auth.revision))),
    ],
    authRoles: sorted(auth.roles.map((role) => ({ key: role.name, value: Role.encode(role).finish() }))),
    authUsers: sorted(auth.users.map((user) => ({ key: user.name, value: User.encode(user).finish() }))),
    cluster: [],
    lease: { [Symbol.iterator]: () => leaseEntries(leases) },
    members: [],
    members_removed: [],
    meta: compactedUpTo < 0 ? [] : COMPACTION_KEYS.map((name) => named(name, etcdRevisionKey(compactedUpTo))),
  };
}

/** Encodes leases lazily: there may be so many that the node would stall. Keys ascend as unsigned numbers. */
function* leaseEntries(leases: readonly EtcdStoredLease[]): Generator<BoltEntry, void, void> {
  const byId = leases.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  for (const isNegative of [false, true])
    for (const lease of byId) if (isNegative === lease.id < 0n) yield { key: i64(lease.id), value: encodeLease(lease) };
}

function revisionIn(key: Buffer): number {
  const revision = key.readBigUInt64BE();
  if (revision > MAX_REVISION) throw new Error(`revision ${revision} is above 2^52, the highest that Synod accepts`);
  return Number(revision);
}

function i64(value: bigint): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigInt64BE(value);
  return bytes;
}

function encodeLease({ id, ttl }: EtcdStoredLease): Uint8Array {
  return new BinaryWriter().tag(1, WireType.Varint).int64(id).tag(2, WireType.Varint).int64(ttl).finish();
}

function decodeLease(bytes: Uint8Array): EtcdStoredLease {
  const reader = new BinaryReader(bytes);
  const lease = { id: 0n, ttl: 0 };
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (field === 1) lease.id = BigInt(reader.int64());
    else if (field === 2) lease.ttl = Number(reader.int64());
    else reader.skip(type);
  }
  return lease;
}

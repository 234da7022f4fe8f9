/**
 * Converts etcd's database into a machine's stream (shared/formats/snapshot-format.ts), with the same bytes on every node. A
 * first pass notes where each key's versions are in the file, and a second one reads them key by key.
 */
import { KeyValue } from '../../shared/contract/etcd/kv.ts';
import { BoltReader, type ReadableFile } from '../../shared/formats/bolt-reader.ts';
import { ETCD_IMPORT_SLOT, readEtcdChanges, readEtcdMetadata } from '../../shared/formats/etcd-buckets.ts';
import { adminStateDataOf } from '../admin/etcd-auth.ts';
import { keyText, OrderedMap } from '../ordered-map.ts';
import {
  ADMIN_SNAPSHOT_FORMAT,
  DELETION_RECORD_BYTES,
  SNAPSHOT_END_RECORD_BYTES,
  SNAPSHOT_HEADER_BYTES,
  LEASE_RECORD_BYTES,
  KEY_VALUE_RECORD_BYTES,
  snapshotRecordKinds,
  BASE_SNAPSHOT_FORMAT,
} from '../../shared/formats/snapshot-format.ts';
import { SnapshotChunkWriter, writeAdminState } from '../snapshot-view.ts';
import { VERSION_OVERHEAD_BYTES } from '../store.ts';
import { OffHeapTable } from './rows.ts';

const NO_ROW = -1;
const VERSIONS_AT_ONCE = 4096;
const NOTHING = new Uint8Array(0);

interface Index {
  /** The row of each key's newest version. */
  readonly newest: OrderedMap<number>;
  readonly rows: OffHeapTable<'revision' | 'position' | 'bytes' | 'previous'>;
  readonly lastRevision: number;
  readonly storedBytes: number;
}

interface Source {
  readonly file: ReadableFile;
  readonly index: Index;
  readonly compactedUpTo: number;
  readonly leaseIds: ReadonlySet<bigint>;
}

/**
 * A chunk is valid until the next is requested; some are empty. Throws an error that says what is wrong with the file.
 */
export function* importEtcdDatabase(
  file: ReadableFile,
  { keepsHistory }: { keepsHistory: boolean },
): Generator<Uint8Array, void, void> {
  const bolt = new BoltReader(file);
  const state = readEtcdMetadata(bolt);
  const index = yield* indexOf(bolt);
  const revision = Math.max(index.lastRevision, state.compactedUpTo);
  const compactedUpTo = keepsHistory ? state.compactedUpTo : revision;
  const admin = adminStateDataOf(state.auth);
  const format = admin === null ? BASE_SNAPSHOT_FORMAT : ADMIN_SNAPSHOT_FORMAT;
  const out = new SnapshotChunkWriter();
  out.record(snapshotRecordKinds.header, SNAPSHOT_HEADER_BYTES).u32(format).u64(ETCD_IMPORT_SLOT).u64(revision);
  out.u64(compactedUpTo + 1);
  // The hash of changes and the schedule of snapshots start at zero.
  out.u32(0).u64(index.storedBytes).u64(0).u64(0).u64(0);
  for (const { id, ttl } of state.leases)
    out.record(snapshotRecordKinds.lease, LEASE_RECORD_BYTES).i64(id).u64(ttl).u64(ETCD_IMPORT_SLOT);
  if (admin !== null) writeAdminState(out, admin);
  yield* writeKeys(out, { file, index, compactedUpTo, leaseIds: new Set(state.leases.map(({ id }) => id)) });
  yield* out.rest();
}

function* indexOf(bolt: BoltReader): Generator<Uint8Array, Index, void> {
  const newest = new OrderedMap<number>();
  const rows = new OffHeapTable(['revision', 'position', 'bytes', 'previous']);
  let lastRevision = 1;
  let storedBytes = 0;
  for (const { revision, pair, position, bytes } of readEtcdChanges(bolt)) {
    lastRevision = revision;
    if (pair.key.length === 0) continue;
    rows.add({ revision, position, bytes, previous: newest.set(keyText(pair.key), rows.length) ?? NO_ROW });
    storedBytes += VERSION_OVERHEAD_BYTES + pair.key.length + pair.value.length;
    if (rows.length % VERSIONS_AT_ONCE === 0) yield NOTHING;
  }
  return { newest, rows, lastRevision, storedBytes };
}

function* writeKeys(out: SnapshotChunkWriter, source: Source): Generator<Uint8Array, void, void> {
  const written = { keys: 0, versions: 0 };
  const next = source.index.newest.walk();
  for (let at = next(); at !== null; at = next()) {
    let isNewest = true;
    for (const pair of keptVersions(source, at.value)) {
      if (isNewest) {
        out.record(snapshotRecordKinds.key, pair.key.length).bytes(pair.key);
        written.keys++;
        // If a key's lease is missing, etcd keeps the key for ever, as if it had no lease.
        if (!source.leaseIds.has(pair.lease)) pair.lease = 0n;
      }
      isNewest = false;
      writeVersion(out, pair);
      written.versions++;
      if (out.hasFullChunks) yield* out.full();
    }
  }
  const crc = out.crc();
  out.record(snapshotRecordKinds.end, SNAPSHOT_END_RECORD_BYTES).u64(written.keys).u64(written.versions).u32(crc);
}

/** A key's versions, newest first, without the compacted versions. A deletion has version 0. */
function* keptVersions(
  { file, index: { rows }, compactedUpTo }: Source,
  newest: number,
): Generator<KeyValue, void, void> {
  for (let row = newest; row !== NO_ROW; row = rows.get(row, 'previous')) {
    const revision = rows.get(row, 'revision');
    const pair = KeyValue.decode(file.read(rows.get(row, 'position'), rows.get(row, 'bytes')));
    if (revision >= compactedUpTo || pair.version > 0n) yield { ...pair, modRevision: BigInt(revision) };
    if (revision <= compactedUpTo) return;
  }
}

function writeVersion(
  out: SnapshotChunkWriter,
  { modRevision, createRevision, version, lease, value }: KeyValue,
): void {
  if (version === 0n) out.record(snapshotRecordKinds.deletion, DELETION_RECORD_BYTES).i64(modRevision);
  else {
    out.record(snapshotRecordKinds.pair, KEY_VALUE_RECORD_BYTES + value.length);
    out.i64(modRevision).i64(createRevision).i64(version).i64(lease).bytes(value);
  }
}

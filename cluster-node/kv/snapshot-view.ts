/**
 * Reads a machine's state while it keeps applying. Only sessions and leases are copied up front: the store keeps
 * versions, so the earlier state is still there, and compaction spares it until the view is closed.
 */
import { crc32 } from 'node:zlib';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { type ByteView, byteViewOf, putSafeInteger } from '../storage/log/record.ts';
import type { AdminStateData } from './admin/admin-change.ts';
import type { Lease } from './leases.ts';
import type { KeyText } from './ordered-map.ts';
import type { ClientSessionState } from './sessions.ts';
import {
  ADMIN_SNAPSHOT_FORMAT,
  DELETION_RECORD_BYTES,
  SNAPSHOT_END_RECORD_BYTES,
  SNAPSHOT_HEADER_BYTES,
  LEASE_RECORD_BYTES,
  MAX_SEQUENCES_PER_RECORD,
  KEY_VALUE_RECORD_BYTES,
  SNAPSHOT_RECORD_HEADER_BYTES,
  snapshotRecordKinds,
  SESSION_RECORD_BYTES,
  BASE_SNAPSHOT_FORMAT,
  STAMPED_SNAPSHOT_FORMAT,
  STANDBY_SNAPSHOT_FORMAT,
} from '../shared/formats/snapshot-format.ts';
import type { SnapshotScheduleState } from './snapshot-schedule.ts';
import { writeSnapshotStamps } from './snapshot-stamps.ts';
import type { RevisionStampsView } from './stamps.ts';
import type { MvccStoreView } from './store.ts';
import { NO_VERSION, type VersionRef, type VersionStore } from './versions.ts';

export const MAX_SNAPSHOT_CHUNK_BYTES = 64 * 1024;
/** Limit on the versions examined per chunk: if many keys are newer than the view, there is little to write. */
const MAX_VERSIONS_PER_CHUNK = 1024;
const NOTHING = Buffer.alloc(0);

/** A machine at one slot. */
export class MachineSnapshot {
  readonly slot: Slot;
  readonly #view: MvccStoreView;
  readonly #sessions: readonly ClientSessionState[];
  readonly #leases: readonly Lease[];
  readonly #schedule: SnapshotScheduleState;
  readonly #admin: AdminStateData | null;
  readonly #stamps: RevisionStampsView | null;

  constructor(parts: {
    slot: Slot;
    view: MvccStoreView;
    sessions: ClientSessionState[];
    leases: Lease[];
    schedule: SnapshotScheduleState;
    admin: AdminStateData | null;
    stamps: RevisionStampsView | null;
  }) {
    this.slot = parts.slot;
    this.#view = parts.view;
    this.#sessions = parts.sessions;
    this.#leases = parts.leases;
    this.#schedule = parts.schedule;
    this.#admin = parts.admin;
    this.#stamps = parts.stamps;
  }

  /**
   * The stream of snapshot-format.ts in chunks of at most 64 KiB. Some are short or empty, because the work per chunk
   * is bounded too; chunk boundaries have no meaning. A chunk is valid until the next is requested: its memory is
   * reused, since fresh buffers would make the garbage collector scan the whole store every 32 MB. Closes the snapshot
   * at the end, even if iteration stops early. It can be read only once.
   */
  *chunks(): Generator<Uint8Array, void, void> {
    const out = new SnapshotChunkWriter();
    try {
      this.#writeHeader(out);
      for (const session of this.#sessions) {
        writeSession(out, session);
        yield* out.full();
      }
      for (const { id, ttl, renewedAt } of this.#leases) {
        out.record(snapshotRecordKinds.lease, LEASE_RECORD_BYTES).i64(id).u64(ttl).u64(renewedAt);
        if (out.hasFullChunks) yield* out.full();
      }
      if (this.#admin !== null) writeAdminState(out, this.#admin);
      const written = yield* this.#keys(out);
      if (this.#stamps !== null)
        for (const _ of writeSnapshotStamps(this.#stamps, (kind, payload) =>
          out.record(kind, payload.length).bytes(payload),
        ))
          yield* out.rest();
      const crc = out.crc();
      out.record(snapshotRecordKinds.end, SNAPSHOT_END_RECORD_BYTES).u64(written.keys).u64(written.versions).u32(crc);
      yield* out.rest();
    } finally {
      this.close();
    }
  }

  /** Approximate total size of all chunks. */
  get estimatedBytes(): number {
    return this.#view.storedBytes;
  }

  /** Releases a snapshot that will not be read. */
  close(): void {
    this.#view.close();
  }

  #writeHeader(out: SnapshotChunkWriter): void {
    const { revision, compactedUpTo, hash, storedBytes } = this.#view;
    const { lastDueSlot, bytesThen, bytesSince } = this.#schedule;
    const unstamped = this.#admin === null ? BASE_SNAPSHOT_FORMAT : ADMIN_SNAPSHOT_FORMAT;
    const ordinary = this.#stamps === null ? unstamped : STAMPED_SNAPSHOT_FORMAT;
    const format = this.#admin?.standby ? STANDBY_SNAPSHOT_FORMAT : ordinary;
    out.record(snapshotRecordKinds.header, SNAPSHOT_HEADER_BYTES).u32(format).u64(this.slot).u64(revision);
    out
      .u64(compactedUpTo + 1)
      .u32(hash)
      .u64(storedBytes)
      .u64(lastDueSlot)
      .u64(bytesThen)
      .u64(bytesSince);
  }

  *#keys(out: SnapshotChunkWriter): Generator<Uint8Array, { keys: number; versions: number }, void> {
    const { versions, revision, compactedUpTo } = this.#view;
    const written = { keys: 0, versions: 0 };
    let visited = 0;
    const next = this.#view.walk();
    for (let at = next(); at !== null; at = next()) {
      let isFirst = true;
      for (let ref = at.value; ref !== NO_VERSION; ref = versions.previous(ref)) {
        if (++visited % MAX_VERSIONS_PER_CHUNK === 0) yield* out.rest();
        if (versions.revision(ref) > revision) continue;
        if (!versions.isKept(ref, compactedUpTo)) break;
        if (isFirst) {
          writeKey(out, at.key);
          written.keys++;
        }
        isFirst = false;
        writeVersion(out, versions, ref);
        written.versions++;
        this.#stamps?.mark(versions.revision(ref));
        if (out.hasFullChunks) yield* out.full();
        if (versions.isLastKept(ref, compactedUpTo)) break;
      }
    }
    return written;
  }
}

function writeSession(out: SnapshotChunkWriter, { origin, boot, floor, applied }: ClientSessionState): void {
  out.record(snapshotRecordKinds.session, SESSION_RECORD_BYTES).u16(origin).u64(boot).u64(floor);
  for (let at = 0; at < applied.length; at += MAX_SEQUENCES_PER_RECORD) {
    const part = applied.subarray(at, at + MAX_SEQUENCES_PER_RECORD);
    out.record(snapshotRecordKinds.sequences, part.length * 8);
    for (const sequence of part) out.u64(sequence);
  }
}

export function writeAdminState(out: SnapshotChunkWriter, content: AdminStateData): void {
  const text = Buffer.from(JSON.stringify(content));
  for (let at = 0; at < text.length; at += MAX_SNAPSHOT_CHUNK_BYTES) {
    const chunk = text.subarray(at, at + MAX_SNAPSHOT_CHUNK_BYTES);
    out.record(snapshotRecordKinds.admin, chunk.length).bytes(chunk);
  }
}

function writeKey(out: SnapshotChunkWriter, key: KeyText): void {
  const bytes = Buffer.from(key, 'latin1');
  out.record(snapshotRecordKinds.key, bytes.length).bytes(bytes);
}

function writeVersion(out: SnapshotChunkWriter, versions: VersionStore, ref: VersionRef): void {
  if (versions.isDeletion(ref)) {
    out.record(snapshotRecordKinds.deletion, DELETION_RECORD_BYTES).u64(versions.revision(ref));
    return;
  }
  out.pair(versions, ref);
}

export class SnapshotChunkWriter {
  #chunk: ByteView = byteViewOf(Buffer.allocUnsafeSlow(MAX_SNAPSHOT_CHUNK_BYTES));
  #length = 0;
  #full: Uint8Array[] = [];
  #spare: Buffer[] = [];
  #crc = 0;

  get hasFullChunks(): boolean {
    return this.#full.length > 0;
  }

  /** The chunks that are full. */
  *full(): Generator<Uint8Array, void, void> {
    const chunks = this.#full;
    this.#full = [];
    for (const chunk of chunks) {
      yield chunk;
      if (chunk.length > 0) this.#spare.push(Buffer.from(chunk.buffer));
    }
  }

  /** Yields all remaining bytes, even if the last chunk is not full. */
  *rest(): Generator<Uint8Array, void, void> {
    this.#cut();
    yield* this.full();
  }

  /** CRC-32 of everything written. */
  crc(): number {
    this.#cut();
    return this.#crc;
  }

  record(kind: number, payloadBytes: number): this {
    const at = this.#reserve(SNAPSHOT_RECORD_HEADER_BYTES);
    this.#chunk.view.setUint8(at, kind);
    this.#chunk.view.setUint32(at + 1, payloadBytes, true);
    return this;
  }

  /** Nearly all records are pairs, so a pair is written in a single operation. */
  pair(versions: VersionStore, ref: VersionRef): void {
    const value = versions.value(ref);
    this.record(snapshotRecordKinds.pair, KEY_VALUE_RECORD_BYTES + value.length);
    const at = this.#reserve(KEY_VALUE_RECORD_BYTES);
    const chunk = this.#chunk;
    putSafeInteger(chunk, at, versions.revision(ref));
    putSafeInteger(chunk, at + 8, versions.createRevision(ref));
    putSafeInteger(chunk, at + 16, versions.version(ref));
    chunk.view.setBigInt64(at + 24, versions.lease(ref), true);
    this.bytes(value);
  }

  u16(value: number): this {
    const at = this.#reserve(2);
    this.#chunk.view.setUint16(at, value, true);
    return this;
  }

  u32(value: number): this {
    const at = this.#reserve(4);
    this.#chunk.view.setUint32(at, value, true);
    return this;
  }

  u64(value: number): this {
    const at = this.#reserve(8);
    putSafeInteger(this.#chunk, at, value);
    return this;
  }

  i64(value: bigint): this {
    const at = this.#reserve(8);
    this.#chunk.view.setBigInt64(at, value, true);
    return this;
  }

  bytes(source: Uint8Array): void {
    for (let done = 0; done < source.length;) {
      if (this.#length === MAX_SNAPSHOT_CHUNK_BYTES) this.#cut();
      const part = Math.min(source.length - done, MAX_SNAPSHOT_CHUNK_BYTES - this.#length);
      this.#chunk.bytes.set(part === source.length ? source : source.subarray(done, done + part), this.#length);
      this.#length += part;
      done += part;
    }
  }

  /** Returns where to write that many bytes. It may begin another chunk. */
  #reserve(bytes: number): number {
    if (this.#length + bytes > MAX_SNAPSHOT_CHUNK_BYTES) this.#cut();
    this.#length += bytes;
    return this.#length - bytes;
  }

  #cut(): void {
    if (this.#length === 0) {
      this.#full.push(NOTHING);
      return;
    }
    const chunk = this.#chunk.bytes.subarray(0, this.#length);
    this.#crc = crc32(chunk, this.#crc);
    this.#full.push(chunk);
    this.#chunk = byteViewOf(this.#spare.pop() ?? Buffer.allocUnsafeSlow(MAX_SNAPSHOT_CHUNK_BYTES));
    this.#length = 0;
  }
}

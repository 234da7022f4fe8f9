/**
 * Builds a machine from the stream of snapshot-format.ts. Anything invalid is refused, with what is wrong and where.
 */
import { crc32 } from 'node:zlib';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { type ByteView, byteViewOf, safeIntegerAt } from '../storage/log/record.ts';
import { readSafeInteger as u64 } from '../storage/safe-integer.ts';
import { adminStateDataSchema } from './admin/admin-change.ts';
import type { AdminState } from './admin/admin-state.ts';
import { type KeyText, keyText } from './ordered-map.ts';
import { MAX_BOOTS_PER_ORIGIN, type ClientSessions } from './sessions.ts';
import {
  ADMIN_SNAPSHOT_FORMAT,
  DELETION_RECORD_BYTES,
  SNAPSHOT_END_RECORD_BYTES,
  SNAPSHOT_HEADER_BYTES,
  LEASE_RECORD_BYTES,
  MAX_SNAPSHOT_RECORD_BYTES,
  MAX_SEQUENCES_PER_RECORD,
  KEY_VALUE_RECORD_BYTES,
  SNAPSHOT_RECORD_HEADER_BYTES,
  snapshotRecordKinds,
  SESSION_RECORD_BYTES,
  BASE_SNAPSHOT_FORMAT,
  SnapshotFormatError,
  STAMPED_SNAPSHOT_FORMAT,
  STANDBY_SNAPSHOT_FORMAT,
} from '../shared/formats/snapshot-format.ts';
import type { SnapshotSchedule } from './snapshot-schedule.ts';
import { SnapshotStampReader } from './snapshot-stamps.ts';
import type { MvccStore } from './store.ts';
import { type NewKeyVersion, NO_VERSION, type VersionRef } from './versions.ts';

/** Empty parts of a machine, to be filled. */
export interface MachineComponents {
  readonly store: MvccStore;
  readonly sessions: ClientSessions;
  readonly schedule: SnapshotSchedule;
  readonly admin: AdminState;
}

/** Fills the parts and returns the slot. Throws SnapshotFormatError, and whatever reading the chunks throws. */
export async function restoreMachineComponents(
  parts: MachineComponents,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<Slot> {
  const builder = new Builder(parts);
  /** The start of a record that was incomplete in the last chunk. It is a copy: chunks belong to the caller. */
  let begun = Buffer.alloc(0);
  let begunBytes = 0;
  const keep = (part: Buffer) => {
    if (begun.length < builder.neededBytes) begun = Buffer.concat([begun], builder.neededBytes);
    begunBytes += part.copy(begun, begunBytes);
  };
  for await (const chunk of chunks) {
    let bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    while (begunBytes > 0 && bytes.length > 0) {
      const part = bytes.subarray(0, builder.neededBytes - begunBytes);
      bytes = bytes.subarray(part.length);
      keep(part);
      if (begunBytes === builder.neededBytes) begunBytes -= builder.take(begun.subarray(0, begunBytes));
    }
    if (bytes.length > 0) keep(bytes.subarray(builder.take(bytes)));
  }
  return builder.finish(begunBytes);
}

const nothing = new Uint8Array(0);

class Builder {
  /** How many bytes the next `take` must be given to get further. */
  neededBytes = SNAPSHOT_RECORD_HEADER_BYTES;
  readonly #parts: MachineComponents;
  /** Offset in the stream at which the bytes given to `take` begin. */
  #offset = 0;
  #crc = 0;
  #slot: Slot = 0;
  #isEnded = false;
  #revision = 0;
  #compactedUpTo = -1;
  #keys = 0;
  #versions = 0;
  #session: { origin: number; boot: number; floor: number; last: number } | null = null;
  #bootsOfOrigin = new Set<number>();
  /** null: this snapshot format has no administrative state. */
  #adminChunks: Buffer[] | null = null;
  /** null: the format has no stamps. */
  #stamps: SnapshotStampReader | null = null;
  #mayHaveStamps = false;
  #key: Uint8Array | null = null;
  #keyText: KeyText = '';
  /** The key's version that was read last; null before its first. */
  #newer: NewKeyVersion | null = null;
  #newerRef: VersionRef = NO_VERSION;

  constructor(parts: MachineComponents) {
    this.#parts = parts;
  }

  /** Consumes all complete records; returns their total size in bytes. */
  take(bytes: Buffer): number {
    let at = 0;
    let summed = 0;
    const frame = byteViewOf(bytes);
    const { buffer, byteOffset } = bytes;
    this.neededBytes = SNAPSHOT_RECORD_HEADER_BYTES;
    while (bytes.length - at >= SNAPSHOT_RECORD_HEADER_BYTES) {
      const kind = bytes[at] as number;
      const length = frame.view.getUint32(at + 1, true);
      if (length > MAX_SNAPSHOT_RECORD_BYTES) this.#refuse(`a record claims ${length} bytes`, at);
      const start = at + SNAPSHOT_RECORD_HEADER_BYTES;
      if (bytes.length - start < length) {
        this.neededBytes += length;
        break;
      }
      if (this.#isEnded) this.#refuse('a record follows the end marker', at);
      if (kind === snapshotRecordKinds.end) {
        this.#crc = crc32(bytes.subarray(summed, at), this.#crc);
        summed = at;
      }
      if ((kind === snapshotRecordKinds.header) !== (this.#revision === 0))
        this.#refuse('the header is not the first record', at);
      // Nearly all records are pairs, so those are read in place.
      const flaw =
        kind === snapshotRecordKinds.pair && length >= KEY_VALUE_RECORD_BYTES
          ? this.#pair(
              frame,
              start,
              new Uint8Array(buffer, byteOffset + start + KEY_VALUE_RECORD_BYTES, length - KEY_VALUE_RECORD_BYTES),
            )
          : this.#restoreRecord(kind, bytes.subarray(start, start + length));
      if (flaw !== null) this.#refuse(flaw, at);
      at = start + length;
    }
    this.#crc = crc32(bytes.subarray(summed, at), this.#crc);
    this.#offset += at;
    return at;
  }

  finish(leftOver: number): Slot {
    if (!this.#isEnded) this.#refuse('the stream is cut short', leftOver);
    if (leftOver > 0) this.#refuse(`${leftOver} bytes follow the end marker`, 0);
    return this.#slot;
  }

  /** Consumes the record, or returns what is wrong with it. */
  #restoreRecord(kind: number, payload: Buffer): string | null {
    switch (kind) {
      case snapshotRecordKinds.header:
        return this.#header(payload);
      case snapshotRecordKinds.session:
        return this.#startSession(payload);
      case snapshotRecordKinds.sequences:
        return this.#sequences(payload);
      case snapshotRecordKinds.lease:
        return this.#lease(payload);
      case snapshotRecordKinds.admin:
        if (this.#adminChunks === null || this.#key !== null) return 'users and roles are out of place';
        this.#adminChunks.push(Buffer.from(payload));
        return null;
      case snapshotRecordKinds.key:
        return this.#startKey(payload);
      case snapshotRecordKinds.pair:
        return 'a pair is too short';
      case snapshotRecordKinds.deletion:
        return this.#deletion(payload);
      case snapshotRecordKinds.author:
      case snapshotRecordKinds.stamps:
      case snapshotRecordKinds.clock:
        if (this.#mayHaveStamps) this.#stamps ??= new SnapshotStampReader(this.#parts.store.stamps, this.#revision);
        return this.#stamps === null ? 'stamps are out of place' : this.#stamps.take(kind, payload);
      case snapshotRecordKinds.end:
        return this.#end(payload);
      default:
        return `${kind} is not a known record type`;
    }
  }

  #header(payload: Buffer): string | null {
    if (payload.length < 4) return 'the header is too short';
    const format = payload.readUInt32LE(0);
    if (format >= ADMIN_SNAPSHOT_FORMAT && format <= STANDBY_SNAPSHOT_FORMAT) this.#adminChunks = [];
    else if (format !== BASE_SNAPSHOT_FORMAT)
      return `it has format ${format}, and this version of Synod reads formats ${BASE_SNAPSHOT_FORMAT} to ${STANDBY_SNAPSHOT_FORMAT}`;
    if (payload.length !== SNAPSHOT_HEADER_BYTES) return 'the header has a wrong length';
    const slot = u64(payload, 4);
    const revision = u64(payload, 12);
    const compacted = u64(payload, 20);
    const storedBytes = u64(payload, 32);
    const lastDueSlot = u64(payload, 40);
    const bytesThen = u64(payload, 48);
    const bytesSince = u64(payload, 56);
    if ([slot, revision, compacted, storedBytes, lastDueSlot, bytesThen, bytesSince].some(Number.isNaN))
      return 'a number in the header is beyond 2^53 - 1';
    if (revision < 1 || compacted > revision + 1 || lastDueSlot > slot) return 'the header contradicts itself';
    this.#slot = slot;
    this.#revision = revision;
    this.#compactedUpTo = compacted - 1;
    const { store, schedule } = this.#parts;
    if (format === STAMPED_SNAPSHOT_FORMAT) this.#stamps = new SnapshotStampReader(store.stamps, revision);
    this.#mayHaveStamps = format === STANDBY_SNAPSHOT_FORMAT;
    store.restoreState({ revision, compactedUpTo: compacted - 1, hash: payload.readUInt32LE(28), storedBytes });
    schedule.restore({ lastDueSlot, bytesThen, bytesSince });
    return null;
  }

  #startSession(payload: Buffer): string | null {
    if (payload.length !== SESSION_RECORD_BYTES || this.#key !== null) return 'a session is out of place';
    const origin = payload.readUInt16LE(0);
    const boot = u64(payload, 2);
    const floor = u64(payload, 10);
    if (Number.isNaN(boot) || Number.isNaN(floor)) return 'a number in a session is beyond 2^53 - 1';
    if (this.#session === null || origin > this.#session.origin) this.#bootsOfOrigin.clear();
    else if (origin < this.#session.origin) return 'sessions are out of order';
    if (this.#bootsOfOrigin.has(boot) || this.#bootsOfOrigin.size === MAX_BOOTS_PER_ORIGIN)
      return 'an origin has a session twice, or too many';
    this.#bootsOfOrigin.add(boot);
    this.#session = { origin, boot, floor, last: floor - 1 };
    this.#parts.sessions.restore({ origin, boot, floor, applied: new Float64Array(0) });
    return null;
  }

  #sequences(payload: Buffer): string | null {
    const session = this.#session;
    if (session === null || this.#key !== null || payload.length % 8 !== 0) return 'sequences are out of place';
    const count = payload.length / 8;
    if (count > MAX_SEQUENCES_PER_RECORD) return 'too many sequences';
    const applied = Float64Array.from({ length: count }, (_, index) => u64(payload, index * 8));
    for (const sequence of applied) {
      if (!(sequence > session.last)) return 'sequences are out of order';
      session.last = sequence;
    }
    this.#parts.sessions.restore({ ...session, applied });
    return null;
  }

  #lease(payload: Buffer): string | null {
    if (payload.length !== LEASE_RECORD_BYTES || this.#key !== null) return 'a lease is out of place';
    const { leases } = this.#parts.store;
    const id = payload.readBigInt64LE(0);
    const ttl = u64(payload, 8);
    const renewedAt = u64(payload, 16);
    if (Number.isNaN(ttl) || !(renewedAt >= 1 && renewedAt <= this.#slot)) return 'a lease contradicts itself';
    if (id === 0n || leases.get(id) !== undefined) return 'a lease ID is missing or duplicated';
    leases.grant({ id, ttl, renewedAt });
    return null;
  }

  #startKey(payload: Buffer): string | null {
    if (this.#key !== null && this.#newer === null) return 'a key has no versions';
    const text = keyText(payload);
    if (text <= this.#keyText) return 'keys are out of order';
    // The payload's memory may be the caller's.
    this.#key = Buffer.from(payload);
    this.#keyText = text;
    this.#newer = null;
    this.#keys++;
    return null;
  }

  #pair(frame: ByteView, at: number, value: Uint8Array): string | null {
    const revision = safeIntegerAt(frame, at);
    const createRevision = safeIntegerAt(frame, at + 8);
    const version = safeIntegerAt(frame, at + 16);
    const isPossible = createRevision > 1 && createRevision <= revision && version >= 1;
    if (!isPossible || version > revision) return 'a pair contradicts itself';
    const lease = frame.view.getBigInt64(at + 24, true);
    return this.#version({ revision, createRevision, version, lease, key: this.#key ?? nothing, value });
  }

  #deletion(payload: Buffer): string | null {
    if (payload.length !== DELETION_RECORD_BYTES) return 'a deletion has a wrong length';
    const key = this.#key ?? nothing;
    return this.#version({ revision: u64(payload, 0), createRevision: 0, version: 0, lease: 0n, key, value: nothing });
  }

  #version(fields: NewKeyVersion): string | null {
    const { store } = this.#parts;
    const newer = this.#newer;
    if (this.#key === null) return 'a version has no key';
    const limit = newer === null ? this.#revision : newer.revision - 1;
    // One transaction may have put the key and then deleted it, or in etcd the other way round.
    const alternates = newer?.revision === fields.revision && (newer.version === 0) !== (fields.version === 0);
    if (!(fields.revision > 1 && (fields.revision <= limit || alternates))) return 'versions are out of order';
    if (newer !== null && newer.revision <= this.#compactedUpTo) return 'a version should have been compacted';
    if (newer === null && fields.lease !== 0n && store.leases.get(fields.lease) === undefined)
      return 'a key is attached to a lease that does not exist';
    if (fields.version === 0 && fields.revision < this.#compactedUpTo) return 'a deletion should have been compacted';
    if (newer !== null && newer.version > 0 && !follows(newer, fields))
      return 'a version does not follow from the one before';
    this.#newerRef = store.restoreVersion(fields, newer === null ? NO_VERSION : this.#newerRef);
    this.#newer = fields;
    this.#versions++;
    return null;
  }

  #end(payload: Buffer): string | null {
    if (payload.length !== SNAPSHOT_END_RECORD_BYTES) return 'the end has a wrong length';
    if (this.#key !== null && this.#newer === null) return 'a key has no versions';
    if (payload.readUInt32LE(16) !== this.#crc) return 'the checksum of the stream does not match';
    if (u64(payload, 0) !== this.#keys || u64(payload, 8) !== this.#versions) return 'keys or versions are missing';
    if (this.#stamps?.isWhole === false) return 'the stamps have no end';
    this.#isEnded = true;
    if (this.#stamps !== null && this.#adminChunks?.length === 0) return null;
    return this.#adminChunks && this.#admin(Buffer.concat(this.#adminChunks));
  }

  #admin(text: Buffer): string | null {
    try {
      this.#parts.admin.restore(adminStateDataSchema.parse(JSON.parse(text.toString())));
      return null;
    } catch {
      return 'its users and roles cannot be read';
    }
  }

  #refuse(what: string, at: number): never {
    throw new SnapshotFormatError(`a snapshot cannot be used: ${what} (at byte ${this.#offset + at} of the machine)`);
  }
}

/** Whether `pair` can be the result of a change to `before`. */
function follows(pair: NewKeyVersion, before: NewKeyVersion): boolean {
  return before.version === 0
    ? pair.version === 1 && pair.createRevision === pair.revision
    : pair.version === before.version + 1 && pair.createRevision === before.createRevision;
}

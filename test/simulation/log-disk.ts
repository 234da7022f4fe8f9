/**
 * One node's disk under the product's log: the real planner and the real recovery over files in memory. A crash loses
 * what was not synced, except for some of it, sector by sector. Synced records are damaged (one bit, lost, or
 * overwritten by another record) only once a later write vouches for them: damage to the last write cannot be told from
 * a torn write.
 */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { PaxosEntry } from '../../cluster-node/shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord, RecoveredPaxosState } from '../../cluster-node/paxos/interface.ts';
import type { MemoryDiskRecord } from '../../cluster-node/programs/simulator/memory-disk.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import {
  type DiskCommand,
  SYNC_MARK_FILE,
  logSegmentPath,
  parseLogSegmentNumber,
} from '../../cluster-node/storage/log/commands.ts';
import { LogEntryIndex } from '../../cluster-node/storage/log/entry-index.ts';
import { decodeSyncMark, newSyncMark } from '../../cluster-node/storage/log/mark.ts';
import { LogWritePlanner } from '../../cluster-node/storage/log/planner.ts';
import { emptyLogPosition } from '../../cluster-node/storage/log/log-under-test.ts';
import { LOG_RECORD_HEADER_BYTES, logChecksumSaltOf } from '../../cluster-node/storage/log/record.ts';
import { readLogEntry, type RecoveredLog, recoverLog } from '../../cluster-node/storage/log/scan.ts';
import type { Damage, SimulatedDisk } from './simulated-disk.ts';

const SEGMENT_BYTES = 32 * 1024;
const BATCH_BYTES = 8 * 1024;
const MAX_VOUCHES = 10;
const SECTOR_BYTES = 512;
const DAMAGED_PAYLOAD_BYTES = 8;
const SALT = logChecksumSaltOf('00c0ffee00c0ffee');
/** The state of a first start, when nothing was ever written. */
const FIRST = { position: emptyLogPosition(SALT) };

export class LogDisk implements SimulatedDisk {
  #files = new Map<string, Uint8Array>([
    [logSegmentPath(1), new Uint8Array(SEGMENT_BYTES)],
    [SYNC_MARK_FILE, newSyncMark(SALT)],
  ]);
  #index = new LogEntryIndex();
  #planner = this.#plan(FIRST.position);
  #unsynced: MemoryDiskRecord[] = [];
  #damaged = new Set<Slot>();

  get unsyncedCount(): number {
    return this.#unsynced.length;
  }

  get firstSlot(): Slot {
    return this.#index.firstSlot;
  }

  get damagedSlots(): ReadonlySet<Slot> {
    return this.#damaged;
  }

  write(sequence: number, record: DurablePaxosRecord | null): void {
    this.#unsynced.push({ sequence, record });
    if (record !== null) this.#planner.append([{ sequence, record }]);
  }

  /** Later records may become durable as well; nobody is told yet. */
  sync(count: number): readonly MemoryDiskRecord[] {
    this.#run();
    const synced = this.#unsynced.splice(0, count);
    const last = synced.findLast(({ record }) => record !== null)?.sequence ?? 0;
    if (this.#planner.durableUpTo < last)
      throw new Error(`the log has record ${this.#planner.durableUpTo} of ${last} durable when it has nothing to do`);
    // It may have been damaged before it was reported as durable.
    for (const slot of this.#damaged) if (this.entry(slot) !== undefined) this.#damaged.delete(slot);
    return synced;
  }

  crash(random: Random): readonly MemoryDiskRecord[] {
    if (random.chance(0.5)) this.#tear(random);
    const { promised, index } = this.#scan();
    const isThere = ({ record }: MemoryDiskRecord) => {
      if (record?.kind === 'promised') return record.ballot <= promised;
      if (record?.kind !== 'accepted') return false;
      const place = index.find(record.entry.slot);
      const entry = place && readLogEntry(this.#file(logSegmentPath(place.segment)), place.offset, SALT);
      return entry?.ballot === record.entry.ballot;
    };
    const lucky = this.#unsynced.filter(isThere);
    this.#unsynced = [];
    return lucky;
  }

  recover(): RecoveredPaxosState {
    const { promised, decidedUpTo, accepted, faulty, index, position, settle } = this.#scan();
    for (const file of settle.remove) this.#files.delete(file);
    const settled = new Uint8Array(settle.sizeBytes);
    settled.set((this.#files.get(settle.file) ?? settled).subarray(0, settle.offset));
    this.#files.set(settle.file, settled);
    this.#index = index;
    this.#planner = this.#plan(position);
    return { promised, decidedUpTo, accepted, faulty };
  }

  recoverableUpTo(): Slot {
    return Math.min(this.#index.decidedUpTo, Math.min(...this.#damaged) - 1);
  }

  entry(slot: Slot): PaxosEntry | undefined {
    const place = this.#index.find(slot);
    const entry = place && readLogEntry(this.#file(logSegmentPath(place.segment)), place.offset, SALT);
    return entry?.slot === slot ? entry : undefined;
  }

  get writtenDecidedUpTo(): Slot {
    return this.#index.decidedUpTo;
  }

  trim(snapshotSlot: Slot): void {
    this.#planner.trim({ snapshotSlot, keepFrom: snapshotSlot + 1 });
    this.#run();
    for (const slot of this.#damaged) if (slot <= snapshotSlot) this.#damaged.delete(slot);
  }

  installSnapshot(slot: Slot): void {
    this.#planner.installSnapshot(slot);
    this.trim(slot);
  }

  damage(slot: Slot, how: Damage, random: Random): void {
    this.#run();
    for (let turns = MAX_VOUCHES; this.#planner.needsSyncRecord; turns--) {
      if (turns === 0) throw new Violation('a log can be vouched for', `slot ${slot}`);
      this.#planner.recordSynced();
      this.#run();
    }
    const place = this.#index.find(slot);
    const entry = this.entry(slot);
    if (place === null || entry === undefined) return;
    this.#damaged.add(slot);
    const file = this.#file(logSegmentPath(place.segment));
    // Never damages the following record.
    const payloadBytes = Math.min(DAMAGED_PAYLOAD_BYTES, entry.value.length);
    const bytes = file.subarray(place.offset, place.offset + LOG_RECORD_HEADER_BYTES + payloadBytes);
    const other = this.#index.find(slot - 1);
    if (how === 'lostWrite') bytes.fill(0);
    else if (how === 'misdirectedWrite' && other !== null)
      bytes.set(this.#file(logSegmentPath(other.segment)).slice(other.offset, other.offset + bytes.length));
    else {
      const at = random.integer(0, bytes.length - 1);
      bytes[at] = (bytes[at] as number) ^ (1 << random.integer(0, 7));
    }
  }

  #run(): void {
    this.#planner.flush();
    for (let command = this.#next(); command !== null; command = this.#next()) {
      this.#carryOut(command);
      this.#planner.done(command);
    }
  }

  #next(): DiskCommand | null {
    return this.#planner.next('side') ?? this.#planner.next('log');
  }

  #carryOut(command: DiskCommand): void {
    if (command.kind === 'create') this.#files.set(command.file, new Uint8Array(command.sizeBytes));
    else if (command.kind === 'remove') for (const file of command.files) this.#files.delete(file);
    else this.#file(command.file).set(command.bytes, command.offset);
  }

  /** Completes some of the pending writes, and some sectors of the last one. */
  #tear(random: Random): void {
    this.#planner.flush();
    for (let whole = random.integer(0, 2); ; whole--) {
      const command = this.#next();
      if (command === null) return;
      if (whole > 0) {
        this.#carryOut(command);
        this.#planner.done(command);
        continue;
      }
      if (command.kind !== 'write') return;
      const file = this.#file(command.file);
      const { offset, bytes } = command;
      for (let at = 0; at < bytes.length;) {
        const end = Math.min(bytes.length, at + SECTOR_BYTES - ((offset + at) % SECTOR_BYTES));
        if (random.chance(0.5)) file.set(bytes.subarray(at, end), offset + at);
        at = end;
      }
      return;
    }
  }

  #scan(): RecoveredLog {
    const mark = decodeSyncMark(this.#file(SYNC_MARK_FILE), SALT);
    if (mark === null) throw new Violation('a crash is no amnesia', 'the mark is gone');
    const segments = [...this.#files.keys()].flatMap(
      (file) => parseLogSegmentNumber(file.slice(file.indexOf('/') + 1)) ?? [],
    );
    const read = (segment: number) => this.#file(logSegmentPath(segment));
    const recovered = recoverLog({ segments, read }, { salt: SALT, mark, segmentBytes: SEGMENT_BYTES });
    if (recovered.amnesia !== null) throw new Violation('a crash is no amnesia', recovered.amnesia);
    return recovered;
  }

  #file(name: string): Uint8Array {
    const file = this.#files.get(name);
    if (file === undefined) throw new Error(`the simulated disk has no file ${name}`);
    return file;
  }

  #plan(position: RecoveredLog['position']): LogWritePlanner {
    return new LogWritePlanner({ segmentBytes: SEGMENT_BYTES, batchBytes: BATCH_BYTES, position, index: this.#index });
  }
}

/** Opens a data folder's log for reading. Unlike startup, it requires no intact superblock, sync mark or log end. */
import { closeSync, fstatSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import type { PaxosEntry } from '../../../shared/contract/cluster/peer.ts';
import { FORMER_SUPERBLOCK_FILE, type SalvageSource } from '../../../shared/contract/cluster/salvage.ts';
import { tryParseJson } from '../../../shared/contract/common/parse-json.ts';
import { LOG_FOLDER, SYNC_MARK_FILE, logSegmentPath, parseLogSegmentNumber } from '../../../storage/log/commands.ts';
import { decodeSyncMark } from '../../../storage/log/mark.ts';
import { logChecksumSaltOf } from '../../../storage/log/record.ts';
import { readLogEntry, type RecoveredLog, recoverLog } from '../../../storage/log/scan.ts';
import { productionLogSizes } from '../../../storage/sizes.ts';
import { superblockCopies } from '../../../shared/formats/superblock-format.ts';
import { STORAGE_FORMAT } from '../../../storage/superblock.ts';

const identitySchema = z.object({
  formatVersion: z.literal(STORAGE_FORMAT).optional(),
  clusterId: z.string().optional(),
  nodeId: z.string(),
  incarnation: z.string(),
});
type Identity = z.infer<typeof identitySchema>;

export interface SalvagedLog {
  /** null: no copy of the superblock is intact. */
  readonly identity: Identity | null;
  /** null: the log has no record that can be checked. */
  readonly log: RecoveredLog | null;
  readonly troubles: string[];
  /** null: the log has no intact value for this slot. Fast for ascending slots. */
  entry(slot: Slot): PaxosEntry | null;
}

export function openSalvagedLog({ dataDir, stateDir }: SalvageSource): SalvagedLog {
  const troubles: string[] = [];
  const identity = superblockIn(dataDir);
  if (identity === null) troubles.push('its superblock is lost');
  const segments = listFileNames(join(dataDir, LOG_FOLDER)).flatMap((name) => parseLogSegmentNumber(name) ?? []);
  let cached: { readonly segment: number; readonly bytes: Uint8Array } | null = null;
  const read = (segment: number): Uint8Array => {
    if (cached?.segment !== segment) cached = { segment, bytes: bytesOf(join(dataDir, logSegmentPath(segment))) };
    return cached.bytes;
  };
  for (const { incarnation } of identity === null ? firstStartsIn(stateDir) : [identity]) {
    const salt = logChecksumSaltOf(incarnation);
    const mark = decodeSyncMark(bytesOf(join(dataDir, SYNC_MARK_FILE)), salt);
    const options = { salt, mark: mark ?? { upTo: 0, slot: 0 }, segmentBytes: productionLogSizes.segmentBytes };
    const found = recoverLog({ segments, read }, options);
    // With the salt of another incarnation, no record passes its checksum.
    if (identity === null && found.position.nextNumber === 1) continue;
    const amnesia = found.amnesia ?? (mark === null ? 'the original length of its log is unknown' : null);
    if (amnesia !== null) troubles.push(amnesia);
    const entry = (slot: Slot) => {
      const place = found.index.find(slot);
      const held = place && readLogEntry(read(place.segment), place.offset, salt);
      return held?.slot === slot ? held : null;
    };
    return { identity, log: { ...found, amnesia }, troubles, entry };
  }
  return { identity, log: null, troubles, entry: () => null };
}

/** One intact copy is enough, since no node votes with this data. */
function superblockIn(dataDir: string): Identity | null {
  const copies = ['superblock', FORMER_SUPERBLOCK_FILE].flatMap((name) =>
    superblockCopies(bytesOf(join(dataDir, name))),
  );
  return copies.flatMap((copy) => tryParseJson(identitySchema, copy) ?? [])[0] ?? null;
}

function firstStartsIn(stateDir: string | null): Identity[] {
  if (stateDir === null) return [];
  const notes = listFileNames(stateDir).filter((name) => /^born.*\.json$/.test(name));
  return notes.flatMap((name) => tryParseJson(identitySchema, bytesOf(join(stateDir, name)).toString('utf8')) ?? []);
}

const SECTOR_BYTES = 4096;

/** What the disk has lost or cannot read counts as zeros, so that the rest can still be used. */
function bytesOf(path: string): Buffer {
  return unlessLost(() => readFileSync(path)) ?? unlessLost(() => sectorBySector(path)) ?? Buffer.alloc(0);
}

function sectorBySector(path: string): Buffer {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(fstatSync(file).size);
    for (let at = 0; at < bytes.length; at += SECTOR_BYTES)
      unlessLost(() => readSync(file, bytes.subarray(at, at + SECTOR_BYTES), { position: at }));
    return bytes;
  } finally {
    closeSync(file);
  }
}

export function listFileNames(folder: string): string[] {
  return unlessLost(() => readdirSync(folder)) ?? [];
}

/** Other errors, such as a lack of rights or memory, say nothing about the data and must not look like their loss. */
export function isDataLossError(error: unknown): boolean {
  return ['ENOENT', 'EIO', 'EISDIR', 'ENOTDIR', 'EBADMSG'].includes((error as NodeJS.ErrnoException).code ?? '');
}

function unlessLost<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (isDataLossError(error)) return null;
    throw error;
  }
}

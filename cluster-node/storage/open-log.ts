/** Reads the log's files at a start, and prepares them for writing. */
import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { DataDamagedError, REPLACE_NODE_NOTE, nullIfMissing } from './errors.ts';
import { readFileInto, removeDurably, syncFolder, writeFully } from './files.ts';
import { LOG_FOLDER, SYNC_MARK_FILE, logSegmentPath, parseLogSegmentNumber } from './log/commands.ts';
import { decodeSyncMark, type SyncMark } from './log/mark.ts';
import { type RecoveredLog, recoverLog, type LogRepair } from './log/scan.ts';
import { recoverUnsealedLog, type SealedSegments, type SealedLogFiles } from './log/sealed.ts';

export interface OpenedLog {
  readonly log: RecoveredLog;
  /** null: no segment was skipped. */
  readonly sealed: SealedSegments | null;
}

/** For a folder that has a superblock. Throws DataDamagedError if a vote may be lost, and changes nothing then. */
export async function openLog(
  dataDir: string,
  { salt, snapshotSlot, segmentBytes }: { salt: number; snapshotSlot: Slot; segmentBytes: number },
): Promise<OpenedLog> {
  const options = { salt, mark: await readMark(dataDir, salt), segmentBytes };
  // One buffer for all segments: touching new pages costs as much as reading the log.
  const memory = Buffer.allocUnsafeSlow(options.segmentBytes + 1);
  const pathOf = (segment: number) => join(dataDir, logSegmentPath(segment));
  const files: SealedLogFiles = {
    segments: await listLogSegmentNumbers(dataDir),
    read: (segment) => readFileInto(memory, pathOf(segment)),
    readStart: (segment, bytes) => readFileInto(Buffer.alloc(bytes), pathOf(segment)),
  };
  const opened = recoverUnsealedLog(files, options, snapshotSlot) ?? { log: recoverLog(files, options), sealed: null };
  if (opened.log.amnesia !== null) throw amnesiac(dataDir, opened.log);
  await settle(dataDir, opened.log);
  return opened;
}

async function readMark(dataDir: string, salt: number): Promise<SyncMark> {
  const path = join(dataDir, SYNC_MARK_FILE);
  const file = await readFile(path).catch(nullIfMissing);
  const mark = file && decodeSyncMark(file, salt);
  if (mark !== null) return mark;
  throw new DataDamagedError(
    `${path} ${file === null ? 'is missing' : 'is damaged'}: it records how far the log reached, and without it lost promises ` +
      `cannot be detected. Replace the node: ${REPLACE_NODE_NOTE}.`,
  );
}

export async function listLogSegmentNumbers(dataDir: string): Promise<number[]> {
  const names = (await readdir(join(dataDir, LOG_FOLDER)).catch(nullIfMissing)) ?? [];
  return names.map(parseLogSegmentNumber).filter((segment) => segment !== null);
}

function amnesiac(dataDir: string, { amnesia, damages }: RecoveredLog): DataDamagedError {
  const places = damages.slice(0, 3).map(({ file, offset, kind }) => `${file}, offset ${offset}: ${kind}`);
  const where = places.length > 0 ? ` (${places.join('; ')})` : '';
  return new DataDamagedError(
    `${dataDir} has lost this node's Paxos promises: ${amnesia}${where}. The node stays down so that it breaks no promise; ` +
      `replace it: ${REPLACE_NODE_NOTE}. \`synod-node inspect\` shows what is damaged.`,
  );
}

/**
 * Zeros a torn tail, and syncs what a killed process may have left in the page cache only: the last records, the
 * prepared segment, and the names of created or removed segments.
 */
async function settle(dataDir: string, log: RecoveredLog): Promise<void> {
  const { segment, readySegment } = log.position;
  await settleSegment(dataDir, log.settle);
  if (readySegment > segment)
    await settleSegment(dataDir, { ...log.settle, file: logSegmentPath(readySegment), zeroBytes: 0 });
  await syncFolder(join(dataDir, LOG_FOLDER));
  await removeDurably(log.settle.remove.map((file) => join(dataDir, file)));
}

async function settleSegment(dataDir: string, { file, offset, zeroBytes, sizeBytes }: LogRepair): Promise<void> {
  const handle = await open(join(dataDir, file), 'r+');
  try {
    const { size } = await handle.stat();
    await writeFully(handle, Buffer.alloc(zeroBytes), offset);
    if (size < sizeBytes) await writeFully(handle, Buffer.alloc(sizeBytes - size), size);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

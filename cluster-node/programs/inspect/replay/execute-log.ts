/** Loads a backup's snapshot, and executes archived segments on it. The running checksum is checked after each one. */
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import type { Piece } from '../../../shared/contract/services/pieces.ts';
import type { ReplayJob, UnusableFile } from '../../../shared/contract/services/replay.ts';
import { PieceReader } from '../../../shared/formats/piece-format.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import { readSnapshotFile } from '../../../storage/snapshot-file.ts';
import { type PieceFile, piecesOf } from './piece-files.ts';

interface Executor {
  readonly machine: KeyValueMachine;
  readonly apply: (slot: Slot, value: Uint8Array, piece: Piece) => void;
  /** Called after at most a megabyte of entries. */
  readonly afterChunk: () => void;
  /** Asked before each segment. */
  readonly isDone: () => boolean;
}

export function loadSnapshot(path: string): Promise<KeyValueMachine | UnusableFile> {
  return KeyValueMachine.restore(readSnapshotFile(path)).catch(
    (error: Error): UnusableFile => ({ kind: 'badSnapshot', reason: reasonOf(error) }),
  );
}

/** Returns the number of segments that it has executed. */
export async function executeLog(
  job: Pick<ReplayJob, 'files' | 'identity'>,
  executor: Executor,
): Promise<number | UnusableFile> {
  const { machine } = executor;
  let pieces = 0;
  for await (const file of piecesOf(job)) {
    if (executor.isDone()) break;
    if (file.piece.firstSlot > machine.appliedUpTo + 1)
      return { kind: 'badSnapshot', reason: `it ends at slot ${machine.appliedUpTo}, earlier than its metadata says` };
    const reason = await execute(file, executor).catch(reasonOf);
    if (reason !== undefined) return { kind: 'badPiece', index: pieces, reason };
    pieces += 1;
  }
  return pieces;
}

async function execute({ piece, bytes }: PieceFile, { machine, apply, afterChunk }: Executor): Promise<undefined> {
  const reader = new PieceReader(piece);
  for await (const chunk of bytes) {
    for (const { slot, value } of reader.add(chunk)) if (slot > machine.appliedUpTo) apply(slot, value, piece);
    afterChunk();
  }
  const { checksum, revision } = reader.end();
  if (machine.checksum !== checksum || machine.revision !== revision)
    throw new Error('the running checksum differs after it, so it does not continue this log');
}

/** A failure of this computer says nothing about the file. */
function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.syscall !== undefined || error instanceof RangeError) throw error;
  return error.message;
}

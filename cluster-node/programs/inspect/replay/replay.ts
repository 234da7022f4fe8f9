/** Executes pieces of the log on a snapshot up to a target, and writes the result as a seed. */
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import { readPieceName } from '../../../shared/contract/services/pieces.ts';
import { CLOCK_DOUBT_MS, type ReplayJob, type ReplayOutcome } from '../../../shared/contract/services/replay.ts';
import { PieceReader } from '../../../shared/formats/piece-format.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import { readSnapshotFile } from '../../../storage/snapshot-file.ts';
import { writeSeedFile } from '../seed-file.ts';
import { type PieceFile, piecesOf } from './piece-files.ts';
import { Stop } from './stop.ts';

const SWEPT_AT_ONCE = 1 << 16;

/** Throws only if this computer fails. `onProgress` hears the last slot that was executed. */
export async function replay(job: ReplayJob, onProgress: (slot: Slot) => void): Promise<ReplayOutcome> {
  const { target } = job;
  const machine = await KeyValueMachine.restore(readSnapshotFile(job.snapshot)).catch(reasonOf);
  if (typeof machine === 'string') return { kind: 'badSnapshot', reason: machine };
  if (target.kind === 'time' && machine.stamps.lastUnixMs > target.atUnixMs) return { kind: 'snapshotTooLate' };
  const stop = new Stop(machine, target);
  const endUnixMs = readPieceName(job.files.at(-1)?.names.at(-1) ?? '')?.untilUnixMs ?? 0;
  let pieces = 0;
  for await (const file of piecesOf(job)) {
    const mayBeSetBack = target.kind === 'time' && machine.stamps.lastUnixMs > endUnixMs + CLOCK_DOUBT_MS;
    if (stop.isFound && !mayBeSetBack) break;
    if (file.piece.firstSlot > machine.appliedUpTo + 1)
      return { kind: 'badSnapshot', reason: `it ends at slot ${machine.appliedUpTo}, before its note says` };
    const reason = await execute(file, { machine, stop, onProgress }).catch(reasonOf);
    if (reason !== undefined) return { kind: 'badPiece', index: pieces, reason };
    pieces += 1;
  }
  if (stop.unsureAfter !== null) return { kind: 'notRecorded', revision: stop.unsureAfter };
  const { view, ...state } = await stop.state();
  if (target.kind === 'revision' && state.revision !== target.revision)
    return { kind: 'badSnapshot', reason: `it leads to revision ${state.revision}, not ${target.revision}` };
  return { kind: 'reached', pieces, ...state, ...(await writeSeedFile(view, job.to)) };
}

async function execute(
  { piece, bytes }: PieceFile,
  { machine, stop, onProgress }: { machine: KeyValueMachine; stop: Stop; onProgress: (slot: Slot) => void },
): Promise<undefined> {
  const reader = new PieceReader(piece);
  for await (const chunk of bytes) {
    for (const { slot, value } of reader.add(chunk)) if (slot > machine.appliedUpTo) stop.apply(slot, value, piece);
    while (machine.sweep(SWEPT_AT_ONCE));
    onProgress(machine.appliedUpTo);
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

/** Executes archived segments on a snapshot up to a target, and writes the result as a seed. */
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import { parseArchivedSegmentName } from '../../../shared/contract/services/segments.ts';
import {
  MAX_REPLAY_CLOCK_SKEW_MS,
  type ReplayJob,
  type ReplayOutcome,
} from '../../../shared/contract/services/replay.ts';
import { writeSeedSnapshot } from '../seed-file.ts';
import { executeArchivedLog, loadSnapshot } from './execute-log.ts';
import { ReplayStopCondition } from './stop.ts';

const SWEPT_AT_ONCE = 1 << 16;

/** Throws only if this computer fails. `onProgress` receives the last slot that was executed. */
export async function replayArchive(job: ReplayJob, onProgress: (slot: Slot) => void): Promise<ReplayOutcome> {
  const { target } = job;
  const machine = await loadSnapshot(job.snapshot);
  if ('kind' in machine) return machine;
  if (target.kind === 'time' && machine.stamps.lastUnixMs > target.atUnixMs) return { kind: 'snapshotTooLate' };
  const stop = new ReplayStopCondition(machine, target);
  const endUnixMs = parseArchivedSegmentName(job.files.at(-1)?.names.at(-1) ?? '')?.untilUnixMs ?? 0;
  const mayBeSetBack = () => target.kind === 'time' && machine.stamps.lastUnixMs > endUnixMs + MAX_REPLAY_CLOCK_SKEW_MS;
  const pieces = await executeArchivedLog(job, {
    machine,
    apply: (slot, value, segment) => stop.apply(slot, value, segment),
    afterChunk() {
      while (machine.sweep(SWEPT_AT_ONCE));
      onProgress(machine.appliedUpTo);
    },
    isDone: () => stop.isFound && !mayBeSetBack(),
  });
  if (typeof pieces !== 'number') return pieces;
  if (stop.unsureAfter !== null) return { kind: 'notRecorded', revision: stop.unsureAfter };
  const { view, ...state } = await stop.state();
  if (target.kind === 'revision' && state.revision !== target.revision)
    return { kind: 'badSnapshot', reason: `it leads to revision ${state.revision}, not ${target.revision}` };
  return { kind: 'reached', pieces, ...state, ...(await writeSeedSnapshot(view, job.to)) };
}

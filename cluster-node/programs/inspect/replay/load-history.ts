/**
 * Replays the archived log and keeps its history. Compactions are executed, because later entries and the checksum
 * depend on them. But the versions are not swept, so they can be made readable again at the end.
 */
import { keySelector } from '../../../shared/contract/clients/key-selection.ts';
import type { Slot } from '../../../shared/contract/cluster/ballot.ts';
import type { ArchivedHistoryJob, ArchivedHistoryOutcome } from '../../../shared/contract/services/archived-history.ts';
import type { KeyValueMachine } from '../../../kv/machine.ts';
import { executeArchivedLog } from './execute-log.ts';

export async function loadArchivedHistory(
  machine: KeyValueMachine,
  job: ArchivedHistoryJob,
  onProgress: (slot: Slot) => void,
): Promise<ArchivedHistoryOutcome> {
  const store = machine.offlineStore;
  const backupFrom = Math.max(store.compactedUpTo, 1);
  if (backupFrom > job.from) return { kind: 'snapshotTooLate' };
  const { narrowAtBytes, maxBytes } = job.memory;
  const isSelected = keySelector(job.keys);
  const isTooLarge = () => store.held.totalBytes > maxBytes;
  let [from, narrowedUpTo] = [backupFrom, backupFrom];
  const makeRoom = () => {
    if (store.compactedUpTo > narrowedUpTo && store.held.totalBytes > narrowAtBytes) {
      narrowedUpTo = store.compactedUpTo;
      store.sweepAll(narrowedUpTo, isSelected);
    }
    const unneededUpTo = Math.min(store.compactedUpTo, job.from);
    if (unneededUpTo > from && isTooLarge()) {
      from = unneededUpTo;
      store.sweepAll(from, null);
    }
  };
  const segments = await executeArchivedLog(job, {
    machine,
    apply: (slot, value) => machine.apply(slot, value),
    afterChunk() {
      makeRoom();
      onProgress(machine.appliedUpTo);
    },
    isDone: isTooLarge,
  });
  if (typeof segments !== 'number') return segments;
  if (isTooLarge()) return { kind: 'tooLarge' };
  store.reopenHistory(from);
  const first = machine.revisionAt(0);
  const fromUnixMs = first.kind === 'tooEarly' ? first.earliestUnixMs : null;
  return { kind: 'loaded', from, upTo: store.revision, fromUnixMs, backupFrom, isNarrowed: narrowedUpTo > backupFrom };
}

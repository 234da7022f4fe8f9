/** What a record tells other consoles about the changes that have not finished. */
import { dutiesOf } from '../../state/certificates/duty-secrets.ts';
import { readNotes } from '../../state/certificates/key-notes.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { unfinishedChangesOf } from '../../state/store/unfinished-change.ts';
import type { ClusterContext } from '../install/host/context.ts';
import type { ClaimRequest } from '../runner/change.ts';
import { isSameChange } from '../runner/progress.ts';
import { digestOfDuties, type RecordedProgress } from './cluster-record.ts';

/**
 * The runner stores a change after the lock is taken, and forgets it after its success is recorded. So at the
 * `beginning` and the `success`, the record is one step ahead of the store.
 */
export async function progressOf(
  { store, keysOf, clock }: ClusterContext,
  cluster: StoredCluster,
  { change, endsOrder, at }: Pick<ClaimRequest, 'change' | 'endsOrder'> & { at: 'beginning' | 'work' | 'success' },
): Promise<RecordedProgress> {
  const { lifecycle, wasProvisioned, clusterId } = cluster;
  // Damaged secrets must not keep an unrelated change from being recorded.
  const duties = await dutiesOf(keysOf(clusterId).dir, cluster).catch(() => null);
  const stored = unfinishedChangesOf(store, clusterId, clock());
  const others = stored.filter((one) => change === undefined || !isSameChange(one, change));
  const unfinished = {
    beginning: change ? [{ ...change, atUnixMs: clock() }, ...others] : stored,
    work: stored,
    success: endsOrder ? [] : others.filter(({ skipsDone }) => !skipsDone),
  }[at];
  const { leftOut } = readNotes(keysOf(clusterId).dir);
  return {
    lifecycle,
    ...(wasProvisioned && { wasProvisioned }),
    unfinished,
    leftOut,
    ...(duties && { duties: digestOfDuties(duties) }),
  };
}

/** Releases before 0.3.0 stored no request for a restore or recovery, and no `takenBackTo`. */
import type { GenerationStart, StoredCluster } from '../state/store/records.ts';

/** The kind of such a change, if it did not finish. A restore stays unfinished even after it has served. */
export function reseedWithoutRequest(cluster: StoredCluster): GenerationStart['kind'] | null {
  const { lifecycle, wasProvisioned, generation, beginnings } = cluster;
  const last = beginnings?.at(-1);
  if (last === undefined) return null;
  const isCutOff = lifecycle === 'incomplete' && !wasProvisioned && !last.seed.isPlanted;
  const isRestore = last.kind !== 'recover' && generation?.takenBackTo === undefined;
  return !last.hasServed || (isCutOff && isRestore) ? last.kind : null;
}

/** Lists a cluster's generations for `decideRecovery`. Pure. */
import type { NodeSample } from '../../../../../../cluster-node/shared/contract/calls/sample.ts';
import { parseGenerationId } from '../../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { isAmong, lineageOf, reportedCommits } from '../../../../state/store/pure/generation-order.ts';
import type { StoredCluster } from '../../../../state/store/records.ts';
import type { KnownGeneration } from './decision.ts';

interface Evidence {
  /** The generation ids on the sources that were read, and on the disks that cannot be read yet. */
  readonly ids: readonly string[];
  readonly unreadIds: readonly string[];
  readonly samples: readonly Pick<NodeSample, 'generation' | 'generationStartedAtUnixMs' | 'hasServed'>[];
  /** The current generation's seed. */
  readonly seed: { readonly slot: number } | null;
}

export function knownGenerationsOf(
  cluster: StoredCluster,
  { ids, unreadIds, samples, seed }: Evidence,
): KnownGeneration[] {
  const { clusterId, generation, beginnings = [] } = cluster;
  // An abandoned generation's number is used again, so stored ids come first.
  const stored = lineageOf(cluster).flatMap(({ number, startedAtUnixMs }) =>
    startedAtUnixMs === undefined ? [] : `${clusterId}/${number}/${startedAtUnixMs}`,
  );
  const allIds = [...stored, ...ids.toSorted().toReversed()];
  const first = { id: clusterId, number: 1, seed: { slot: generation ? 0 : (seed?.slot ?? 0) }, hasServed: true };
  const reported = reportedCommits([cluster], samples);
  const later = beginnings.map((start) => ({
    id: allIds.find((id) => parseGenerationId(id).number === start.generation) ?? `${clusterId}/${start.generation}/0`,
    number: start.generation,
    seed: start.seed,
    origin: start.origin,
    isRestore: start.kind !== 'recover',
    hasServed: start.hasServed || isAmong(reported, { ...start, number: start.generation }),
  }));
  return [{ ...first, isRestore: false }, ...later].map((one) => ({ ...one, isUnread: unreadIds.includes(one.id) }));
}

/** What a console knows of the successor of a replaced cluster. Pure. */
import { formerSourceAt } from '../../../../cluster-node/shared/contract/clients/former-source.ts';
import type { SuccessorEvidence } from '../../../../cluster-node/shared/judgement/evidence.ts';
import { pairRoleOf, pairsAs, servingSideOf } from '../../state/store/pure/pairs.ts';
import { pairStages } from '../../state/store/pure/pair-stages.ts';
import { type ClusterStatus, isClosedToClients, isServing, standbyReportOf } from './cluster-status.ts';
import type { ObservedCluster } from './observed-cluster.ts';

/** undefined: the cluster was not replaced. `statusOf` returns null for a cluster that this console does not know. */
export function successorEvidenceOf(
  observed: ObservedCluster,
  statusOf: (clusterId: string) => ClusterStatus | null,
): SuccessorEvidence | undefined {
  const { cluster } = observed;
  if (pairRoleOf(cluster) !== 'frozen') return undefined;
  const side = servingSideOf(cluster);
  if (side === undefined) {
    const destroyed = cluster.pairs?.findLast(({ stage }) => stage === 'orphaned');
    return destroyed && { name: destroyed.standby.name, state: 'destroyed' };
  }
  const successor = statusOf(side.clusterId ?? '');
  if (successor === null) return { name: side.name, state: 'unknown' };
  const serves = isServing(successor) === true && !isClosedToClients(successor);
  return { name: side.name, state: serves ? 'serves' : 'unknown', found: foundBy(successor, observed) };
}

/** The cluster's own nodes may be ahead of what the successor has last found. */
function foundBy(successor: ClusterStatus, { cluster, members, observations }: ObservedCluster) {
  const { formerSource: known, isSourceFrozen = false } = standbyReportOf(successor) ?? {};
  const lastSource = pairsAs('standby', successor.cluster, ...pairStages).at(-1)?.source;
  if (known === undefined || lastSource?.clusterId !== cluster.clusterId) return undefined;
  const samples = members.flatMap(({ nodeId }) => observations.get(nodeId)?.sample ?? []);
  const revision = Math.max(known.foundAt, ...samples.map((sample) => sample.revision));
  const found = formerSourceAt(known, revision, { wasFrozen: isSourceFrozen });
  return isSourceFrozen ? found : { ...found, mayLackMore: true };
}

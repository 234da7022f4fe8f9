/** What a console knows of a replaced cluster and its successor, which may not reach each other. Pure. */
import { formerSourceAt } from '../../../../cluster-node/shared/contract/clients/former-source.ts';
import { isStandbyStage } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import type { ReplacedEvidence, SuccessorEvidence } from '../../../../cluster-node/shared/judgement/evidence.ts';
import { pairStages } from '../../state/store/pure/pair-stages.ts';
import {
  otherClusterIdsOf,
  type PairedCluster,
  pairRoleOf,
  pairsAs,
  servingSideOf,
} from '../../state/store/pure/pairs.ts';
import {
  type ClusterStatus,
  isClosedToClients,
  isFrozenByStandby,
  isServing,
  standbyReportOf,
} from './cluster-status.ts';
import type { DesiredCluster } from './observed-cluster.ts';

/** null: this console does not know the cluster. */
type StatusOf = (clusterId: string) => ClusterStatus | null;

export const acceptsWrites = (status: ClusterStatus) => isServing(status) === true && !isClosedToClients(status);

/** undefined: the cluster was not replaced. */
export function successorEvidenceOf(cluster: DesiredCluster, statusOf: StatusOf): SuccessorEvidence | undefined {
  if (pairRoleOf(cluster) !== 'frozen') return undefined;
  const side = servingSideOf(cluster);
  if (side === undefined) {
    const destroyed = cluster.pairs?.findLast(({ stage }) => stage === 'orphaned');
    return destroyed && { name: destroyed.standby.name, state: 'destroyed' };
  }
  const [source, successor] = [statusOf(cluster.clusterId), statusOf(side.clusterId ?? '')];
  if (source === null || successor === null) return { name: side.name, state: 'unknown' };
  return {
    name: side.name,
    state: acceptsWrites(successor) ? 'serves' : 'unknown',
    found: foundBy(successor, source),
    keepsFrozen: keepsFrozen(successor, source),
  };
}

/** undefined: the cluster serves in place of no other. */
export function replacedEvidenceOf(cluster: DesiredCluster, statusOf: StatusOf): ReplacedEvidence | undefined {
  const { clusterId, pairs } = cluster;
  const others = otherClusterIdsOf(cluster).map((id) => ({ clusterId: id, name: '', pairs }));
  // Consoles do not see each other's promotions while the source is lost.
  const rivals = (servesAsSuccessor(cluster) ? others.filter(servesAsSuccessor) : [])
    .flatMap((side) => statusOf(side.clusterId) ?? [])
    .filter(acceptsWrites);
  const sources = others
    .filter((side) => pairRoleOf(side) === 'frozen' && servingSideOf(side)?.clusterId === clusterId)
    .flatMap((side) => statusOf(side.clusterId) ?? []);
  const successor = sources.length + rivals.length === 0 ? null : statusOf(clusterId);
  if (successor === null) return undefined;
  const unguarded = sources.filter((source) => !keepsFrozen(successor, source));
  const frozen = unguarded.find((source) => isLastSource(successor, source) && isFrozenByStandby(source));
  return {
    writable: unguarded.filter(acceptsWrites).map((source) => source.cluster.name),
    rivals: rivals.map((rival) => rival.cluster.name),
    frozen: frozen && foundBy(successor, frozen),
  };
}

/** It has replaced a source, and has since become neither a standby nor frozen. */
const servesAsSuccessor = (side: PairedCluster) =>
  pairsAs('standby', side, 'promoted', 'detached').length > 0 &&
  pairRoleOf(side) !== 'standby' &&
  pairRoleOf(side) !== 'frozen';

/** A successor's report is about this source. */
const isLastSource = (successor: ClusterStatus, source: ClusterStatus) =>
  pairsAs('standby', successor.cluster, ...pairStages).at(-1)?.source.clusterId === source.cluster.clusterId;

function keepsFrozen(successor: ClusterStatus, source: ClusterStatus): boolean {
  const report = standbyReportOf(successor);
  if (report?.stage !== 'promoted' || !isLastSource(successor, source)) return false;
  return report.isSourceFrozen && report.failure === null && isServing(successor) === true;
}

/** The source's own nodes may be ahead of what the successor has last found. */
function foundBy(successor: ClusterStatus, source: ClusterStatus) {
  const { formerSource: known, isSourceFrozen = false } = standbyReportOf(successor) ?? {};
  if (known === undefined || !isLastSource(successor, source)) return undefined;
  // A node that is on the way back has the successor's revisions.
  const samples = source.members
    .flatMap(({ observation }) => observation?.sample ?? [])
    .filter(({ serving }) => !isStandbyStage(serving.standby?.stage));
  const revision = Math.max(known.foundAt, ...samples.map((sample) => sample.revision));
  const found = formerSourceAt(known, revision, { wasFrozen: isSourceFrozen });
  // A source that is behind the successor's count was restored, which only the successor can judge.
  const isCounted = isFrozenByStandby(source) && samples.some((sample) => sample.revision === revision);
  return isSourceFrozen || isCounted ? found : { ...found, mayLackMore: true };
}

/** A cluster's roles in its pairs, and the advice that follows from them. Pure. */
import { isStandbyStage, type Replacement } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { STANDBY_BEHIND_AFTER_MS } from '../../../../cluster-node/shared/judgement/standby-conditions.ts';
import type { PairRole, PairView } from '../../../contract/model/pair-view.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { pairStages } from '../../state/store/pure/pair-stages.ts';
import {
  formerSourceOf,
  type PairedCluster,
  pairRoleOf,
  pairsAs,
  servingSideOf,
  sourceOf,
  standbysOf,
} from '../../state/store/pure/pairs.ts';
import type { PairSide } from '../../state/store/records.ts';
import { type ClusterStatus, isFrozenByStandby, standbyReportOf } from './cluster-status.ts';

type Named = PairedCluster & { readonly name: string };

/** The stored role, unless the nodes know more: this console may know neither the other side nor its promotion. */
export function currentRoleOf(status: ClusterStatus): PairRole | undefined {
  const stored = pairRoleOf(status.cluster);
  const report = standbyReportOf(status);
  if (isStandbyStage(report?.stage) && (report?.isFirstHand || stored === undefined)) return 'standby';
  if (isFrozenByStandby(status)) return 'frozen';
  return stored ?? (report === undefined && isUnrecordedStandby(status) ? 'standby' : undefined);
}

/** undefined: the cluster is meant to serve clients, so writes stop with its quorum. */
export function closedRoleOf(status: ClusterStatus): 'standby' | 'frozen' | undefined {
  const role = currentRoleOf(status);
  return role === 'standby' || role === 'frozen' ? role : undefined;
}

/** Its pair is stored once a node has reported to this console. Until then, the audit log tells of a promotion. */
function isUnrecordedStandby({ cluster, operations = [] }: ClusterStatus): boolean {
  if (cluster.duties?.standby === undefined || cluster.order !== undefined) return false;
  const seeded = cluster.beginnings?.at(-1);
  if (pairsAs('standby', cluster, ...pairStages).length > 0 || (seeded && !seeded.seed?.isStandby)) return false;
  return !operations.some(
    ({ kind, result, startedAtUnixMs }) =>
      kind === 'standbyPromote' && result !== 'failed' && startedAtUnixMs > (seeded?.beganAtUnixMs ?? 0),
  );
}

export const followedSourceOf = ({ cluster }: ClusterStatus): PairSide | undefined =>
  sourceOf(cluster) ?? cluster.duties?.standby;

/** The standby's leader has reached its source, and caught up, within the last seconds. */
export function followsClosely(status: ClusterStatus): boolean {
  const { isFirstHand = false, lagMs = null } = standbyReportOf(status) ?? {};
  return isFirstHand && lagMs !== null && lagMs < STANDBY_BEHIND_AFTER_MS;
}

/** The cluster that serves in place of this frozen one, or in place of this standby's source. */
export function replacementOf(cluster: Named): PairSide | undefined {
  const serving = servingSideOf(cluster);
  const own = sourceOf(cluster) ?? cluster;
  return serving?.clusterId === own.clusterId ? undefined : serving;
}

/** null: no other cluster has replaced this one or its source. */
export function adviceIfReplaced(cluster: Named): { text: string; remedies: Remedy[] } | null {
  const { name } = cluster;
  const [source, successor] = [sourceOf(cluster)?.name, replacementOf(cluster)?.name];
  if (successor === undefined) return null;
  const text =
    source === undefined
      ? `${successor} has replaced ${name}, so leave the stopped nodes of ${name} stopped.`
      : `${successor} has replaced the source ${source}, so do not promote ${name}.`;
  const wayBack = { kind: 'createStandby', cluster: name, source: successor } as const;
  return { text: `${text} Make ${name} a standby of ${successor}, or destroy it.`, remedies: [wayBack] };
}

/** Replaces the advice to start a node. A replaced source would accept writes until its successor freezes it. */
export const insteadOfStart = (cluster: Named) => (pairRoleOf(cluster) === 'frozen' ? adviceIfReplaced(cluster) : null);

/** What a node is told at its start. undefined: the cluster may serve, or a restore or recovery decides about that. */
export function replacementAtStart({ cluster }: ClusterStatus): Replacement | undefined {
  const pair = pairsAs('source', cluster, 'promoted', 'detached').at(-1);
  if (pair === undefined || pairRoleOf(cluster) !== 'frozen' || replacementOf(cluster) === undefined) return undefined;
  if (cluster.order !== undefined && cluster.order.abandon === undefined) return undefined;
  return { successorId: pair.standby.clusterId, isDetached: pair.stage === 'detached' };
}

export function pairViewOf(status: ClusterStatus): PairView | undefined {
  const { cluster } = status;
  const role = currentRoleOf(status);
  if (role === undefined) return undefined;
  const source = role === 'standby' ? followedSourceOf(status) : undefined;
  const successor = replacementOf(cluster);
  const sides = {
    source: source && { name: source.name, clusterId: source.clusterId },
    // Until the way back has finished, the stored pairs still have the new source as the successor.
    successor: source && successor?.clusterId === source.clusterId ? undefined : successor,
    formerSource: formerSourceOf(cluster),
    standbys: standbysOf(cluster),
  };
  return { role, ...sides, text: describeSides(role, sides) };
}

function describeSides(role: PairRole, { source, successor, formerSource, standbys }: Omit<PairView, 'role' | 'text'>) {
  const names = formatList(standbys.map(({ name }) => name));
  const sentences = [
    source && `Standby of ${source.name}${successor ? `, which ${successor.name} has replaced` : ''}.`,
    role === 'frozen' && (successor ? `Replaced by ${successor.name}.` : 'Frozen by a standby.'),
    role !== 'frozen' && formerSource && `Successor of ${formerSource.name}.`,
    role === 'source' && (standbys.length === 1 ? `Its standby is ${names}.` : `Its standbys are ${names}.`),
  ];
  return sentences.filter(Boolean).join(' ');
}

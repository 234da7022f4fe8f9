/** What a cell of the table sees, and what it returns. Pure. */
import type { PairRole } from '../../../contract/model/pair-view.ts';
import type { NodeReader } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import { currentRoleOf } from '../../monitoring/status/pair-status.ts';
import type { FailureError } from '../../state/failures/failure.ts';
import type { Advice } from '../../state/failures/pure/advice.ts';
import { formerSourceOf, pairsAs, standbysOf } from '../../state/store/pure/pairs.ts';
import type { PairSide } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';

export interface PairSituation {
  readonly status: ClusterStatus;
  readonly role: PairRole;
  readonly release: string;
  /** undefined: the side is etcd, or a cluster that this console does not know. */
  readonly statusOf: (side: PairSide | undefined) => ClusterStatus | undefined;
}

export interface Objections {
  readonly refusal?: FailureError | undefined;
  /** With the risks. */
  readonly warnings?: readonly Advice[];
}

export type Cell = (situation: PairSituation) => Objections;
export type Row = Readonly<Record<PairRole, Cell>>;

export const unaffected: Cell = () => ({});

export interface PairDeps {
  readonly store: Pick<FleetStore, 'getCluster'>;
  readonly nodes: Pick<NodeReader, 'status'>;
}

/** Applies the cells of the cluster's roles. A cluster that is in no pair has no objections. */
export function pairObjections({ store, nodes }: PairDeps, clusterId: string, row: Row): Required<Objections> {
  const statusOf: PairSituation['statusOf'] = (side) =>
    side?.clusterId !== undefined && store.getCluster(side.clusterId) ? nodes.status(side.clusterId) : undefined;
  const status = nodes.status(clusterId);
  const role = currentRoleOf(status);
  const hasReplaced = formerSourcesOf(status).length > 0;
  const roles = new Set(role ? [role] : []);
  if (hasReplaced && (role ?? 'source') === 'source') roles.add('successor');
  const release = store.getCluster(clusterId)?.releaseVersion ?? '';
  const all = [...roles].map((one) => row[one]({ status, role: one, statusOf, release }));
  return {
    refusal: all.find(({ refusal }) => refusal)?.refusal,
    warnings: [
      ...new Map(all.flatMap(({ warnings = [] }) => warnings).map((one) => [JSON.stringify(one), one])).values(),
    ],
  };
}

/** A detached Synod cluster counts until it is destroyed or thawed, because it stays frozen. A detached etcd was left behind. */
export function formerSourcesOf({ cluster }: ClusterStatus): PairSide[] {
  const detached = pairsAs('standby', cluster, 'detached').map(({ source }) => source);
  return [formerSourceOf(cluster) ?? [], detached.filter(({ clusterId }) => clusterId !== undefined)].flat();
}

/** `status` is missing unless the standby has a quorum. */
export function standbysIn({ status, statusOf }: PairSituation) {
  return standbysOf(status.cluster).map((side) => {
    const own = statusOf(side);
    return { name: side.name, status: own && isServing(own) === true ? own : undefined };
  });
}

/** The remedies for a former source, in its own status and in its successor's. Pure. */
import type { FormerSource } from '../../../../cluster-node/shared/contract/clients/former-source.ts';
import type { StandbySource } from '../../../../cluster-node/shared/contract/services/standby.ts';
import type { HealthConditionName } from '../../../../cluster-node/shared/judgement/judge.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { type ClusterStatus, leaderMember, standbyReportOf } from './cluster-status.ts';

interface Source extends Pick<StandbySource, 'name' | 'clusterId'>, Partial<Pick<StandbySource, 'endpoints'>> {
  /** This console lacks the cluster, and may use its name for the one that was restored in its place. */
  readonly isElsewhere?: boolean;
}

/** Exports the writes that only the source has, and imports them. `found` undefined: nothing is known of them. */
export function lackedWritesRemedies(found: FormerSource | undefined, source: Source, successor: string): Remedy[] {
  if (found?.lackedWrites === 0 && !found.mayLackMore) return [];
  const changed = found && !found.mayLackMore && { revision: found.copiedUpTo };
  const where = source.isElsewhere ? { cluster: source.clusterId, isElsewhere: true } : { cluster: source.name };
  // etcdctl cannot select keys by their revision, so the import does.
  return source.clusterId === undefined
    ? [
        { kind: 'exportWrites', endpoints: source.endpoints },
        { kind: 'importWrites', cluster: successor, ...changed },
      ]
    : [
        { kind: 'exportWrites', ...where, ...changed },
        { kind: 'importWrites', cluster: successor },
      ];
}

export function freezeRemediesOf(condition: HealthConditionName, status: ClusterStatus): Remedy[] {
  const { cluster, successor } = status;
  const { name, duties } = cluster;
  const { formerSource, failure = null } = standbyReportOf(status) ?? {};
  const found = status.replaced?.frozen ?? formerSource;
  const source = duties?.standby && { ...duties.standby, isElsewhere: status.replaced === undefined };
  const lacked = found && source ? lackedWritesRemedies(found, source, name) : [];
  const detach = { kind: 'detachSource', cluster: name } as const;
  const byCondition: Partial<Record<HealthConditionName, Remedy[]>> = {
    clientsNotArrived: [{ kind: 'showAccess', cluster: name }],
    successorMissing: [{ kind: 'thawCluster', cluster: name }],
    bothSidesWritable:
      successor?.state === 'serves'
        ? [{ kind: 'restartNode', cluster: name, node: leaderMember(status)?.name }]
        : (status.replaced?.writable ?? []).map((side) => ({ kind: 'showStatus', cluster: side })),
    rivalSuccessor: (status.replaced?.rivals ?? []).map((side) => ({ kind: 'showStatus', cluster: side })),
    replacedByStandby: successor?.found ? lackedWritesRemedies(successor.found, cluster, successor.name) : [],
    sourceHasWrites: [...lacked, detach],
    sourceWiped: [detach],
    sourceWatched: [...lacked, ...(failure === null ? [] : [detach])],
  };
  return byCondition[condition] ?? [];
}

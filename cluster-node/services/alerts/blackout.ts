/** While every node is down, none can send an alert. Afterwards, the nodes find that outage by comparing their downtimes. */
import { withLastErrors } from '../../shared/contract/common/last-error.ts';
import { isMajority } from '../../shared/contract/cluster/configuration.ts';
import { healthProblemOf } from '../../shared/judgement/health-problem.ts';
import { type ClusterVitals, type LocatedHealthProblem, returnedNodesIn } from './findings.ts';

export interface AllNodesOutage {
  readonly trouble: LocatedHealthProblem;
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
}

/** null: too few nodes report, or one of them was running and could judge that time itself. */
export function findAllNodesOutage({
  cluster,
  members,
  reports,
}: Pick<ClusterVitals, 'cluster' | 'members' | 'reports'>): AllNodesOutage | null {
  const voters = members.filter(({ role }) => role === 'voter');
  const reporting = voters.flatMap(({ memberSlot }) => reports.get(memberSlot) ?? []);
  const crashes = reporting.flatMap(({ lastCrash }) => lastCrash ?? []);
  if (crashes.length < reporting.length || !isMajority(crashes.length, voters.length)) return null;
  const { clusterId, name } = cluster;
  const text = `The nodes were down at the same time, so the cluster accepted no writes. To find the cause, run: synod incident list --cluster ${name}`;
  const trouble = healthProblemOf('noQuorum', { id: clusterId, name, clusterId, hostId: null }, { text: [text, text] });
  const errors = withLastErrors(returnedNodesIn({ members, reports }).map(({ error }) => error));
  return {
    trouble: { ...trouble, ...errors, nodeIds: [], where: '' },
    fromUnixMs: Math.max(...crashes.map(({ fromUnixMs }) => fromUnixMs)),
    toUnixMs: Math.min(...crashes.map(({ toUnixMs }) => toUnixMs)),
  };
}

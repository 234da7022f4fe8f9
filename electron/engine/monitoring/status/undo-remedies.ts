/** What undoes the outages that an operator caused: stopped nodes and injected faults. */
import type { Remedy } from '../../../contract/model/remedies.ts';
import { type ClusterStatus, nodeConditionOf } from './cluster-status.ts';
import { possiblyActiveFaults } from './observed-cluster.ts';
import { isBlockedByAttempt } from './unfinished-order.ts';
import { insteadOfStart } from './pair-status.ts';

/** No start is offered for a node that a fault keeps down (healing starts it), whose data is partly replaced, or whose cluster was replaced. */
export function undoRemedies({ members, leader, cluster: wanted, faults }: ClusterStatus): Remedy[] {
  const cluster = wanted.name;
  const starts = (!isBlockedByAttempt(wanted) && insteadOfStart(wanted) === null ? members : [])
    .filter(({ standing, disabledBy, moving }) => standing === 'voter' && disabledBy.length === 0 && !moving)
    .filter((member) => nodeConditionOf(member, leader) === 'stopped')
    .map(({ name }): Remedy => ({ kind: 'startNode', cluster, node: name }));
  return possiblyActiveFaults(faults).length === 0 ? starts : [...starts, { kind: 'healFaults', cluster }];
}

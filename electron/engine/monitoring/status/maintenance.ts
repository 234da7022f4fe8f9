/** Which node of a cluster is in maintenance. Its host may be down, so any node's report counts. Pure. */
import { formatDuration, roundDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HealthCaution } from '../../../contract/model/diagnoses.ts';
import type { ClusterView } from '../../../contract/model/model.ts';
import { type ClusterStatus, hostNameOf } from './cluster-status.ts';

export function maintenanceOf({ members }: ClusterStatus): ClusterView['maintenance'] {
  for (const { sample, observation } of members) {
    const lock = sample?.maintenance;
    const holder = members.find(({ nodeId }) => nodeId === lock?.nodeId);
    if (lock && holder && observation)
      return {
        nodeId: holder.nodeId,
        hostId: holder.hostId,
        untilUnixMs: observation.observedAtUnixMs + lock.remainingMs,
      };
  }
  return undefined;
}

export function maintenanceCautions(status: ClusterStatus): HealthCaution[] {
  const held = maintenanceOf(status);
  if (held === undefined) return [];
  const host = hostNameOf(status, held);
  const left = formatDuration(roundDuration(Math.max(1000, held.untilUnixMs - status.nowUnixMs)));
  return [
    {
      kind: 'maintenance',
      nodeIds: [held.nodeId],
      cause: `${host} is in maintenance for up to ${left} more: it may go down without an incident or alert.`,
      nextStep: 'End the maintenance when the work is done.',
      remedies: [{ kind: 'endMaintenance', host }],
    },
  ];
}

/** What Synod itself is doing to a cluster, or has left undone. The most pressing thing counts. */
import type { OwnChange } from '../../../../cluster-node/judgement/evidence.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { maintenanceOf } from './maintenance.ts';
import { unfinishedOf } from './unfinished.ts';
import { orderInTheWay } from './unfinished-order.ts';

export function ownChangeOf(status: ClusterStatus): (OwnChange & { readonly advice: Advice }) | null {
  const { runningChange: running, cluster } = status;
  const held = maintenanceOf(status);
  const away = held && { nodeId: held.nodeId };
  if (running)
    return {
      ...away,
      state: 'running',
      clause: `“${running}” is running`,
      advice: `Wait until “${running}” has ended.`,
    };
  // A former member is the result of a recovery that has finished.
  const { clause, advice: wayOn } = unfinishedOf(status).find(({ kind }) => kind !== 'former') ?? {};
  if (clause && wayOn)
    return { state: orderInTheWay(status) === null ? 'interrupted' : 'blocking', clause, advice: wayOn };
  if (held !== undefined) {
    const host = status.hosts.get(held.hostId)?.name ?? held.hostId;
    const end = advice(`End the maintenance of ${host} when the work is done.`, { kind: 'endMaintenance', host });
    return { ...away, state: 'maintenance', clause: `${host} is in maintenance`, advice: end };
  }
  if (cluster.lastApplied === undefined) return null;
  return {
    state: 'unapplied',
    clause: 'new settings are not applied',
    advice: advice(
      'Apply the plan to give the nodes the new settings, or abandon them.',
      { kind: 'applyPlan', cluster: cluster.name },
      { kind: 'abandonChange', cluster: cluster.name },
    ),
  };
}

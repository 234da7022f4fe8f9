/** What Synod itself is doing to a cluster, or has left undone. The most pressing thing counts. */
import type { OwnChange } from '../../../../cluster-node/judgement/evidence.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { maintenanceOf } from './maintenance.ts';
import { sayBehind, unfinishedOf } from './unfinished.ts';
import { orderInTheWay, unfinishedReseed } from './unfinished-order.ts';

const RESEEDS = { restore: 'a restore', undoRestore: 'going back to earlier data', recover: 'a recovery' };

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
  const [unfinished] = unfinishedOf({ ...status, leaving: status.leaving.filter(({ former }) => !former) });
  if (unfinished !== undefined)
    return {
      state: orderInTheWay(status) === null ? 'interrupted' : 'blocking',
      clause: clauseOf(status),
      advice: unfinished,
    };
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

function clauseOf(status: ClusterStatus): string {
  const { cluster, keys } = status;
  if (sayBehind(status).length > 0) return 'another console has changed the cluster';
  if (cluster.lifecycle === 'destroying') return 'its destruction did not finish';
  const reseed = unfinishedReseed(cluster);
  if (reseed !== null) return `${RESEEDS[reseed.kind]} did not finish`;
  if (cluster.lifecycle === 'incomplete') return 'the last change did not finish';
  return keys?.replacement ? 'a change of certificates is unfinished' : 'a change of members did not finish';
}

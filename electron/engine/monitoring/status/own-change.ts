/** The change that Synod is making to a cluster, or has left unfinished. Reports the most urgent change. */
import type { OngoingClusterChange } from '../../../../cluster-node/shared/judgement/evidence.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, hostNameOf } from './cluster-status.ts';
import { maintenanceOf } from './maintenance.ts';
import { unfinishedWorkOf } from './unfinished.ts';

type ManagedChange = OngoingClusterChange & { readonly advice: Advice; readonly unfinishedAt?: number };

export function managedChangeOf(status: ClusterStatus): ManagedChange | null {
  const { runningChange: running, runningChangeBy } = status;
  const by = runningChangeBy ? ` by ${runningChangeBy}` : '';
  const held = maintenanceOf(status);
  const away = held && { nodeId: held.nodeId };
  if (running)
    return {
      ...away,
      state: 'running',
      clause: `“${running}”${by} is running`,
      advice: `Wait until “${running}” has finished.`,
    };
  const unfinished = unfinishedWorkOf(status);
  // Skip former members, which result from a finished recovery and are not an unfinished change.
  const shown = unfinished.filter(({ isHidden }) => !isHidden);
  const first = shown.find(({ kind }) => kind !== 'former');
  const state = unfinished.some(({ isBlocking }) => isBlocking) ? 'blocking' : 'interrupted';
  if (first) return { state, clause: first.clause, advice: first.advice, unfinishedAt: shown.indexOf(first) };
  if (held !== undefined) {
    const host = hostNameOf(status, held);
    const end = advice(`End the maintenance of ${host} when the work is done.`, { kind: 'endMaintenance', host });
    return { ...away, state: 'maintenance', clause: `${host} is in maintenance`, advice: end };
  }
  const settings = unfinished.find(({ kind }) => kind === 'settings');
  return settings ? { state: 'unapplied', clause: settings.clause, advice: settings.advice } : null;
}

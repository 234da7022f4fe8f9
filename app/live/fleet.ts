/** The engine's latest snapshot of the fleet. null until the first one arrives. */
import { wholes } from '../../electron/contract/changes.ts';
import type { FleetSnapshot } from '../../electron/contract/fleet.ts';
import type { ClusterView, HostView } from '../../electron/contract/model.ts';
import { type Attention, attention } from '../state/attention.ts';
import { engineSaid } from '../state/clock.ts';
import { engineSpoke } from '../state/connection.ts';
import { createStore, useStore } from '../state/store.ts';
import { follow } from './follow.ts';

export const fleet = createStore<FleetSnapshot | null>(null);

/** Between two snapshots. Notifications do not depend on them. */
const intervalsMs: Record<Attention, number> = { active: 250, idle: 1000, hidden: 5000 };

/** Keeps `fleet` current. Called once. */
export function watchFleet(): void {
  let stop = followFleet();
  attention.subscribe(() => {
    stop();
    stop = followFleet();
  });
}

function followFleet(): () => void {
  const intervalMs = intervalsMs[attention.get()];
  return follow({
    open: async (client, signal) => wholes<FleetSnapshot>(await client.fleet.changes({ intervalMs }, { signal })),
    onValue: (snapshot) => {
      engineSaid(snapshot.atUnixMs);
      fleet.set(snapshot);
      // Only after `fleet.set`. Otherwise the old snapshot would briefly be shown as current.
      engineSpoke(Math.max(1000, intervalMs));
    },
    whenItEnds: 'reopen',
  });
}

export function useCluster(clusterId: string): ClusterView | null {
  return useStore(fleet, (value) => value?.clusters.find((cluster) => cluster.clusterId === clusterId) ?? null);
}

const noHosts: readonly HostView[] = [];

export function useHosts(): readonly HostView[] {
  return useStore(fleet, (value) => value?.hosts ?? noHosts);
}

/** The engine's latest snapshot of the fleet. null until the first one arrives. */
import { fromJsonDiffs } from '../../electron/contract/basics/json-diff.ts';
import type { FleetSnapshot } from '../../electron/contract/fleet.ts';
import type { ClusterView, HostView } from '../../electron/contract/model/model.ts';
import { type WindowActivity, windowActivity } from '../state/attention.ts';
import { syncEngineClock } from '../state/clock.ts';
import { recordEngineHeartbeat } from '../state/connection.ts';
import { createStore, useStore } from '../state/store.ts';
import { followStream } from './follow.ts';

export const fleetStore = createStore<FleetSnapshot | null>(null);

/** The interval between fleet snapshots, by window activity. Desktop notifications do not depend on snapshots. */
const intervalsMs: Record<WindowActivity, number> = { active: 250, idle: 1000, hidden: 5000 };

/** Keeps `fleetStore` current. Called once. */
export function watchFleet(): void {
  let stop = followFleet();
  windowActivity.subscribe(() => {
    stop();
    stop = followFleet();
  });
}

function followFleet(): () => void {
  const intervalMs = intervalsMs[windowActivity.get()];
  return followStream({
    open: async (client, signal) =>
      fromJsonDiffs<FleetSnapshot>(await client.fleet.changes({ intervalMs }, { signal })),
    onValue: (snapshot) => {
      syncEngineClock(snapshot.atUnixMs);
      fleetStore.set(snapshot);
      // Only after `fleetStore.set`. Otherwise the old snapshot would briefly be shown as current.
      recordEngineHeartbeat(Math.max(1000, intervalMs));
    },
    whenItEnds: 'reopen',
  });
}

export function useCluster(clusterId: string): ClusterView | null {
  return useStore(fleetStore, (value) => value?.clusters.find((cluster) => cluster.clusterId === clusterId) ?? null);
}

const noHosts: readonly HostView[] = [];

export function useHosts(): readonly HostView[] {
  return useStore(fleetStore, (value) => value?.hosts ?? noHosts);
}

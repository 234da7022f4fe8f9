/** A cluster's health for display. While the engine does not answer, it is unknown, never green. */
import { useMemo } from 'react';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import { useEngineConnected } from '../state/connection.ts';
import { useStore } from '../state/store.ts';
import { formatTimestamp } from '../words/format.ts';
import { fleetStore } from './fleet.ts';

export function useClusterHealth(cluster: ClusterView): ClusterView['health'] {
  const reached = useEngineConnected();
  const knownAt = useStore(fleetStore, (value) => value?.atUnixMs ?? 0);
  const { health } = cluster;
  return useMemo(
    () =>
      reached
        ? { ...health, level: health.shownLevel ?? health.level }
        : {
            level: 'unknown',
            headline: "Unknown: the console's engine does not respond.",
            detail: `Last known at ${formatTimestamp(knownAt)}: ${health.headline} ${health.detail}`,
            points: [],
            pointKinds: [],
          },
    [reached, health, knownAt],
  );
}

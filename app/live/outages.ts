/**
 * Tracks since when the engine has reported a cluster as stopped or unknown. An outage is shown only after `LASTS_MS`,
 * so that an election causes no flicker.
 */
import { isOutage } from '../../cluster-node/shared/contract/common/conditions.ts';
import type { FleetSnapshot } from '../../electron/contract/fleet.ts';
import { effectEndOf } from '../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import { useDerivedFromNow } from '../state/clock.ts';
import { useEngineConnected } from '../state/connection.ts';
import { createStore, useStore } from '../state/store.ts';
import { fleetStore } from './fleet.ts';
import { incidentsStore } from './incidents/incidents.ts';

export interface Outage {
  readonly sinceUnixMs: number;
  /** false: the outage was there before this window was opened, and has no incident yet. */
  readonly isStartKnown: boolean;
}

/** Keys are cluster ids. null: no outage. */
type Outages = ReadonlyMap<string, Outage | null>;

const outages = createStore<Outages>(new Map());

/** Keeps `outages` current. Called once. */
export function watchOutages(): void {
  fleetStore.subscribe(() => {
    const snapshot = fleetStore.get();
    if (snapshot !== null) outages.set(updateOutages(outages.get(), snapshot));
  });
}

const LASTS_MS = 1_500;

/** null: the cluster accepts writes, or the engine does not answer. */
export function useOutage({ clusterId }: ClusterView): Outage | null {
  const reached = useEngineConnected();
  const outage = useStore(outages, (value) => value.get(clusterId) ?? null);
  const isLasting = useDerivedFromNow((now) => outage !== null && now - outage.sinceUnixMs >= LASTS_MS);
  const began = useStore(
    incidentsStore,
    (all) =>
      all.find((one) => one.clusterId === clusterId && isOutage(one) && effectEndOf(one) === null)?.beganAtUnixMs,
  );
  return reached && isLasting && outage ? withIncidentStart(outage, began) : null;
}

/** Once the outage has an incident, all screens show that incident's start, even in a window that was opened later. */
export const withIncidentStart = (outage: Outage, beganAtUnixMs: number | undefined): Outage =>
  beganAtUnixMs === undefined ? outage : { sinceUnixMs: beganAtUnixMs, isStartKnown: true };

/** Returns `before` itself if nothing has changed. */
export function updateOutages(
  before: Outages,
  { clusters, atUnixMs }: Pick<FleetSnapshot, 'clusters' | 'atUnixMs'>,
): Outages {
  const after = new Map(
    clusters.map((cluster) => {
      const known = before.get(cluster.clusterId);
      // An outage does not end just because the cluster's health becomes unknown.
      if (known && cluster.health.level === 'unknown') return [cluster.clusterId, known];
      if (!isOut(cluster)) return [cluster.clusterId, null];
      return [cluster.clusterId, known ?? { sinceUnixMs: atUnixMs, isStartKnown: known === null }];
    }),
  );
  const isSame =
    after.size === before.size && [...after].every(([clusterId, outage]) => before.get(clusterId) === outage);
  return isSame ? before : after;
}

/** Unknown health is an outage only if the engine has a diagnosis. It has none while connecting or creating the cluster. */
function isOut({ health, diagnoses }: ClusterView): boolean {
  return health.level === 'bad' || (health.level === 'unknown' && diagnoses.length > 0);
}

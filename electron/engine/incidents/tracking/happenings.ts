/** Collects everything that the fleet file has about a cluster for a period. */
import {
  type ClusterPeriod,
  concerns,
  type Happenings,
  MOST_HAPPENINGS,
  type Outline,
} from '../../../contract/incidents.ts';
import type { LiveContext } from '../../monitoring/live/context.ts';
import type { KeptIncidents } from './kept-incidents.ts';
import { notesIn } from './notes.ts';

export interface IncidentParts extends LiveContext {
  readonly incidents: KeptIncidents;
}

export const SEARCHED_ACTIONS = 10_000;

/** Throws FailureError `notFound`. */
export function happeningsIn(parts: IncidentParts, period: ClusterPeriod): Happenings {
  const { store, incidents, audit } = parts;
  const { clusterId, fromUnixMs, toUnixMs } = period;
  const outline = outlineOf(parts, clusterId);
  const { members } = outline;
  const overlaps = (from: number, to: number) => from <= toUnixMs && to >= fromUnixMs;
  const events = store.listEventsIn(period, MOST_HAPPENINGS + 1);
  // The audit knows clusters and hosts by name, and earlier ones may have had these names.
  const { createdAtUnixMs } = store.cluster(clusterId);
  const actions = audit
    .list({ limit: SEARCHED_ACTIONS })
    .filter(({ startedAtUnixMs, endedAtUnixMs }) => (endedAtUnixMs ?? startedAtUnixMs) >= createdAtUnixMs)
    .filter(({ cluster, host }) =>
      cluster === null ? members.some(({ hostName }) => hostName === host) : cluster === outline.name,
    )
    .filter(({ startedAtUnixMs, endedAtUnixMs }) => overlaps(startedAtUnixMs, endedAtUnixMs ?? startedAtUnixMs));
  const found = incidents
    .list()
    .filter((one) => concerns(one, clusterId, members) && overlaps(one.beganAtUnixMs, one.endedAtUnixMs ?? toUnixMs));
  return {
    outline,
    incidents: found.slice(-MOST_HAPPENINGS),
    notes: notesIn(store, period),
    events: events.slice(0, MOST_HAPPENINGS),
    actions: actions.slice(-MOST_HAPPENINGS),
    missing: Object.entries({ incidents: found, events, actions })
      .filter(([, { length }]) => length > MOST_HAPPENINGS)
      .map(
        ([what]) => `Only the first ${MOST_HAPPENINGS} ${what} are listed. Select a shorter period to see the rest.`,
      ),
  };
}

function outlineOf({ store, observations }: IncidentParts, clusterId: string): Outline {
  const members = store.listMembers(clusterId).map(({ memberSlot, nodeId, name, hostId }) => {
    const disks = observations.host(hostId)?.sample.disks.slice(0, 8) ?? [];
    const mountPoints = disks.sort((a, b) => Number(b.holdsData) - Number(a.holdsData)).map((disk) => disk.mountPoint);
    return { memberSlot, nodeId, name, hostId, hostName: store.getHost(hostId)?.name ?? hostId, mountPoints };
  });
  return { clusterId, name: store.cluster(clusterId).name, members };
}

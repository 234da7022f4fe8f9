/** Collects everything that the fleet file has about a cluster for a period. */
import { isPresentIn } from '../../../contract/history.ts';
import {
  type ClusterPeriod,
  concerns,
  type Happenings,
  MAX_OUTLINED_MEMBERS,
  MOST_HAPPENINGS,
  type Outline,
} from '../../../contract/incidents.ts';
import type { LiveContext } from '../../monitoring/live/context.ts';
import { membershipsOf } from '../../monitoring/telemetry/memberships.ts';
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
  const outline = outlineOf(parts, period);
  const { members } = outline;
  const overlaps = (from: number, to: number) => from <= toUnixMs && to >= fromUnixMs;
  const hostIds = members.map(({ hostId }) => hostId);
  const events = store.listEventsIn(period, hostIds, MOST_HAPPENINGS + 1);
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

function outlineOf(parts: IncidentParts, { clusterId, ...period }: ClusterPeriod): Outline {
  const { store, observations } = parts;
  const present = membershipsOf(parts, clusterId).filter((member) => isPresentIn(member, period));
  const members = present.slice(-MAX_OUTLINED_MEMBERS).map((member) => {
    const disks = observations.host(member.hostId)?.sample.disks.slice(0, 8) ?? [];
    const mountPoints = disks.sort((a, b) => Number(b.holdsData) - Number(a.holdsData)).map((disk) => disk.mountPoint);
    return { ...member, mountPoints };
  });
  return { clusterId, name: store.cluster(clusterId).name, members };
}

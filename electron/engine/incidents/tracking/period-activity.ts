/** Collects everything that the fleet file has about a cluster for a period. */
import { wasMemberDuring } from '../../../contract/monitoring/history.ts';
import {
  type ClusterPeriod,
  concernsCluster,
  type PeriodActivity,
  MAX_CLUSTER_OUTLINE_MEMBERS,
  MAX_PERIOD_ACTIVITY_ITEMS,
  type ClusterOutline,
} from '../../../contract/incidents/incidents.ts';
import type { LiveFleetContext } from '../../monitoring/live/context.ts';
import { membershipsOf } from '../../monitoring/telemetry/memberships.ts';
import type { IncidentStore } from './incident-store.ts';
import { incidentNotesIn } from './notes.ts';

export interface IncidentDeps extends LiveFleetContext {
  readonly incidents: IncidentStore;
}

export const MAX_SEARCHED_AUDIT_ENTRIES = 10_000;

/** Throws FailureError `notFound`. */
export function readPeriodActivity(deps: IncidentDeps, period: ClusterPeriod): PeriodActivity {
  const { store, incidents, audit } = deps;
  const { clusterId, fromUnixMs, toUnixMs } = period;
  const outline = outlineOf(deps, period);
  const { members } = outline;
  const overlaps = (from: number, to: number) => from <= toUnixMs && to >= fromUnixMs;
  const hostIds = members.map(({ hostId }) => hostId);
  const events = store.listEventsIn(period, hostIds, MAX_PERIOD_ACTIVITY_ITEMS + 1);
  // The audit log identifies clusters and hosts by name, so skip older entries, which may be about others of the same name.
  const { createdAtUnixMs } = store.cluster(clusterId);
  const actions = audit
    .list({ limit: MAX_SEARCHED_AUDIT_ENTRIES })
    .filter(({ startedAtUnixMs, endedAtUnixMs }) => (endedAtUnixMs ?? startedAtUnixMs) >= createdAtUnixMs)
    .filter(({ cluster, host }) =>
      cluster === null ? members.some(({ hostName }) => hostName === host) : cluster === outline.name,
    )
    .filter(({ startedAtUnixMs, endedAtUnixMs }) => overlaps(startedAtUnixMs, endedAtUnixMs ?? startedAtUnixMs));
  const found = incidents
    .list()
    .filter(
      (one) => concernsCluster(one, clusterId, members) && overlaps(one.beganAtUnixMs, one.endedAtUnixMs ?? toUnixMs),
    );
  return {
    outline,
    incidents: found.slice(-MAX_PERIOD_ACTIVITY_ITEMS),
    notes: incidentNotesIn(store, period),
    events: events.slice(0, MAX_PERIOD_ACTIVITY_ITEMS),
    actions: actions.slice(-MAX_PERIOD_ACTIVITY_ITEMS),
    missing: Object.entries({ incidents: found, events, actions })
      .filter(([, { length }]) => length > MAX_PERIOD_ACTIVITY_ITEMS)
      .map(
        ([what]) =>
          `Only the first ${MAX_PERIOD_ACTIVITY_ITEMS} ${what} are listed. Select a shorter period to see the rest.`,
      ),
  };
}

function outlineOf(deps: IncidentDeps, { clusterId, ...period }: ClusterPeriod): ClusterOutline {
  const { store, observations } = deps;
  const present = membershipsOf(deps, clusterId).filter((member) => wasMemberDuring(member, period));
  const members = present.slice(-MAX_CLUSTER_OUTLINE_MEMBERS).map((member) => {
    const disks = observations.host(member.hostId)?.sample.disks.slice(0, 8) ?? [];
    const mountPoints = disks.sort((a, b) => Number(b.holdsData) - Number(a.holdsData)).map((disk) => disk.mountPoint);
    return { ...member, mountPoints };
  });
  return { clusterId, name: store.cluster(clusterId).name, members };
}

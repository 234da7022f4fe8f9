/** The incidents that the engine keeps. They are counted in the sidebar and, if switched on, shown as notifications. */

import { fromJsonDiffs } from '../../../electron/contract/basics/json-diff.ts';
import {
  isExplainableIncident,
  type Incident,
  periodAroundIncident,
} from '../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { describeIncidentDuration } from '../../../electron/shared/post-mortem.ts';
import { clusterUrl, formatRoute, hostUrl } from '../../route/route.ts';
import { engineNow } from '../../state/clock.ts';
import { engineConnectionStore, engineClient } from '../../state/connection.ts';
import { createStore } from '../../state/store.ts';
import { fleetStore } from '../fleet.ts';
import { followStream } from '../follow.ts';
import { fixedPeriodChoice, formatPeriodChoice } from '../period-choice.ts';
import { areNotificationsEnabled, notifyDesktop } from './notify.ts';

/** Newest first. Omits the incidents of clusters and hosts that have left the fleet, because their names may be reused. */
export const incidentsStore = createStore<readonly Incident[]>([]);

/** After a long absence only the newest incidents get a notification. The Incidents screen lists all. */
const MAX_AT_ONCE = 5;
const ENGINE_LOST_AFTER_MS = 5000;

export function countUnreadIncidents(known: readonly Incident[]): number {
  return known.filter(({ isRead }) => !isRead).length;
}

/** The open incidents that a cluster's headline describes, the most important first. */
export function incidentsInHeadline({ symptomKeys = [] }: ClusterView, known: readonly Incident[]): Incident[] {
  const open = known.filter(({ endedAtUnixMs }) => endedAtUnixMs === null);
  return symptomKeys.flatMap((key) =>
    open.filter((one) => [one, ...(one.symptoms ?? [])].some((symptom) => symptom.key === key)),
  );
}

/** If the engine cannot be reached, the incidents stay unread. */
export function markIncidentsRead(): void {
  const upToIncidentId = Math.max(0, ...incidentsStore.get().map(({ incidentId }) => incidentId));
  engineConnectionStore
    .get()
    .client?.incidents.markRead({ upToIncidentId })
    .catch(() => {});
}

/** The page that explains an incident. For an incident on a host, this is the host's page. */
export function incidentUrl(incident: Incident, nowUnixMs = engineNow()): string {
  const { clusterId, hostId, endedAtUnixMs } = incident;
  const whole = periodAroundIncident(incident, Math.floor(nowUnixMs / 1000) * 1000, incidentsStore.get());
  const choice = `?${formatPeriodChoice(fixedPeriodChoice(whole))}`;
  if (clusterId === null) return hostUrl(hostId ?? '') + (endedAtUnixMs === null ? '' : choice);
  if (incident.kind === 'growth') return `${clusterUrl(clusterId, 'charts')}?last=30d`;
  if (!isExplainableIncident(incident)) return clusterUrl(clusterId, 'access');
  return `${formatRoute({ screen: 'incidents', clusterId })}${choice}&incident=${incident.incidentId}`;
}

/** Keeps `incidentsStore` current. Called once. */
export function watchIncidents(): void {
  let all: readonly Incident[] = [];
  const show = () => {
    const { clusters = [], hosts = [] } = fleetStore.get() ?? {};
    const ids = new Set([...clusters.map(({ clusterId }) => clusterId), ...hosts.map(({ hostId }) => hostId)]);
    const [before, next] = [
      incidentsStore.get(),
      all.filter(({ clusterId, hostId }) => ids.has(clusterId ?? hostId ?? '')),
    ];
    if (next.length !== before.length || next.some((one, at) => one !== before[at])) incidentsStore.set(next);
  };
  fleetStore.subscribe(show);
  followStream({
    open: async (client, signal) => fromJsonDiffs<Incident[]>(await client.incidents.changes(undefined, { signal })),
    onValue: (known) => {
      all = known;
      show();
      // If the connection is lost now, the engine keeps the pending notifications until the next change.
      if (areNotificationsEnabled())
        engineClient()
          .incidents.takeNotifications()
          .then(notifyIncidents, () => {});
    },
    whenItEnds: 'reopen',
  });
  watchEngine();
}

function notifyIncidents(news: readonly Incident[]): void {
  for (const incident of news.slice(0, MAX_AT_ONCE)) {
    const { incidentId, level, title, text, endedAtUnixMs } = incident;
    // With the same tag, this silently replaces the notification that announced the start.
    const about = { tag: `incident ${incidentId} ${level}`, hash: incidentUrl(incident) };
    if (endedAtUnixMs === null) notifyDesktop({ ...about, title, text });
    else {
      const ended = `The incident lasted ${describeIncidentDuration(incident, endedAtUnixMs)}.`;
      notifyDesktop({ ...about, title: `Ended: ${title}`, text: ended });
    }
  }
}

/** The engine cannot report its own loss, so the window does. */
function watchEngine(): void {
  const lost = {
    title: 'The console cannot reach its engine',
    text: 'The engine connects the console to your hosts. Your clusters do not depend on it, but their state is unknown.',
    tag: 'engine',
    hash: formatRoute({ screen: 'fleet' }),
  };
  let timer: ReturnType<typeof setTimeout> | undefined;
  engineConnectionStore.subscribe(() => {
    if (engineConnectionStore.get().state === 'online') {
      clearTimeout(timer);
      timer = undefined;
    } else timer ??= setTimeout(() => notifyDesktop(lost), ENGINE_LOST_AFTER_MS);
  });
}

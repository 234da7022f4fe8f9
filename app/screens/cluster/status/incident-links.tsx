/** The links from a cluster's status to its incidents. */
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { concernsCluster, type Incident } from '../../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { incidentsInHeadline, incidentUrl, incidentsStore } from '../../../live/incidents/incidents.ts';
import { formatRoute } from '../../../route/route.ts';
import { engineCalls } from '../../../state/calls.ts';
import { useDerivedFromNow } from '../../../state/clock.ts';
import { useStore } from '../../../state/store.ts';
import { TimeAgo } from '../../../ui/figures.tsx';
import { Link } from '../../../ui/link.tsx';

const REFRESH_MS = 5000;

/** Links to the incident that the headline describes, if any. Incidents open after a delay, and not for every problem. */
export function OpenIncidentLink({ cluster, isOnlyIfOpen }: { cluster: ClusterView; isOnlyIfOpen?: boolean }) {
  const { clusterId } = cluster;
  const [incident] = incidentsInHeadline(cluster, useStore(incidentsStore));
  if (incident === undefined && isOnlyIfOpen) return null;
  return (
    <IncidentLink to={incident ?? `${formatRoute({ screen: 'incidents', clusterId })}?last=5m`}>
      {incident ? 'Open the incident' : 'Explain the last minutes'}
    </IncidentLink>
  );
}

export function LastIncidentLink({ cluster: { clusterId, nodes } }: { cluster: ClusterView }) {
  const own = useStore(incidentsStore).filter((one) => concernsCluster(one, clusterId, nodes));
  const incident = own.find(({ endedAtUnixMs }) => endedAtUnixMs === null) ?? own[0];
  if (incident === undefined) return <Unsearched clusterId={clusterId} />;
  if (incident.endedAtUnixMs === null) return <IncidentLink to={incident}>Ongoing incident</IncidentLink>;
  return (
    <IncidentLink to={incident}>
      Last incident <TimeAgo at={incident.endedAtUnixMs} />
    </IncidentLink>
  );
}

function Unsearched({ clusterId }: { clusterId: string }) {
  const { data = [] } = useQuery(engineCalls.incidents.unsearched.queryOptions({ refetchInterval: REFRESH_MS }));
  if (!data.some((period) => period.clusterId === clusterId && period.reason !== 'removed')) return null;
  return (
    <IncidentLink to={formatRoute({ screen: 'incidents', clusterId })}>Some history has not been searched</IncidentLink>
  );
}

function IncidentLink({ to, children }: { to: Incident | string; children: ReactNode }) {
  // The period of an open incident ends now.
  const href = useDerivedFromNow((now) => (typeof to === 'string' ? to : incidentUrl(to, now)));
  return (
    <Link href={href} data-testid="status-incident" className="shrink-0">
      {children}
    </Link>
  );
}

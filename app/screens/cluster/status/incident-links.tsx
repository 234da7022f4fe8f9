/** The links from a cluster's status to its incidents. */
import { useQuery } from '@tanstack/react-query';
import { Siren } from 'lucide-react';
import { concerns } from '../../../../electron/contract/incidents.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { addressOf, incidents } from '../../../live/incidents/incidents.ts';
import { formatRoute } from '../../../route/route.ts';
import { calls } from '../../../state/calls.ts';
import { useAtNow } from '../../../state/clock.ts';
import { useStore } from '../../../state/store.ts';
import { Ago } from '../../../ui/figures.tsx';

/** Incidents of these kinds may last while the cluster is healthy. */
const BESIDE_HEALTH: ReadonlySet<string> = new Set(['backup', 'host', 'alarm', 'slowCommits', 'growth']);
const REFRESH_MS = 5000;

/** The cluster's open incident, or else its newest one. Those of the cluster come before those of its hosts. */
function useIncident({ clusterId, nodes }: ClusterView) {
  const all = useStore(incidents).filter((one) => concerns(one, clusterId, nodes));
  const open = all.filter(({ endedAtUnixMs }) => endedAtUnixMs === null);
  const incident = open.find((one) => one.clusterId !== null) ?? open[0] ?? all[0];
  // The period of an open incident ends now.
  const href = useAtNow((now) => (incident === undefined ? '' : addressOf(incident, now)));
  return { incident, href };
}

export function OpenIncident({ cluster }: { cluster: ClusterView }) {
  const { incident, href } = useIncident(cluster);
  // Some troubles open no incident, and none opens at once.
  const isOpen = incident?.endedAtUnixMs === null;
  return (
    <a
      href={isOpen ? href : `${formatRoute({ screen: 'incidents', clusterId: cluster.clusterId })}?last=5m`}
      data-testid="status-incident"
      className="inline-flex items-center gap-1 text-accent underline"
    >
      <Siren aria-hidden className="size-3.5" />
      {isOpen ? 'Open the incident' : 'Explain the last minutes'}
    </a>
  );
}

function NoIncident({ clusterId }: { clusterId: string }) {
  const { data = [] } = useQuery(calls.incidents.unsearched.queryOptions({ refetchInterval: REFRESH_MS }));
  if (!data.some((period) => period.clusterId === clusterId)) return <p className="text-faint">No known incidents.</p>;
  return (
    <p className="truncate text-faint">
      No known incidents, but{' '}
      <a href={formatRoute({ screen: 'incidents', clusterId })} className="text-accent underline">
        parts of the cluster's history have not been searched
      </a>
      .
    </p>
  );
}

export function LastIncident({ cluster }: { cluster: ClusterView }) {
  const { incident, href } = useIncident(cluster);
  if (incident === undefined) return <NoIncident clusterId={cluster.clusterId} />;
  const { title, endedAtUnixMs, kind } = incident;
  // An incident closes some seconds after its trouble.
  if (endedAtUnixMs === null && cluster.health.level === 'ok' && !BESIDE_HEALTH.has(kind))
    return (
      <p className="text-faint">
        <a href={href} data-testid="status-incident" className="text-accent underline">
          An incident
        </a>{' '}
        has just ended.
      </p>
    );
  return (
    <p className="truncate text-faint">
      {endedAtUnixMs === null ? (
        'Open incident: '
      ) : (
        <>
          Last incident, <Ago at={endedAtUnixMs} />:{' '}
        </>
      )}
      <a href={href} data-testid="status-incident" className="text-accent underline">
        {title}
      </a>
    </p>
  );
}

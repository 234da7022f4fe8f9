/** What has happened in the fleet: its newest incidents and changes. Only large windows have room for them. */
import type { Incident } from '../../../electron/contract/incidents.ts';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { AuditTable } from '../../actions/audit/audit-table.tsx';
import { useAudit } from '../../actions/audit/use-audit.ts';
import { IncidentLine } from '../../live/incidents/incident-line.tsx';
import { addressOf, incidents } from '../../live/incidents/incidents.ts';
import { useAtNow } from '../../state/clock.ts';
import { useStore } from '../../state/store.ts';
import { Card } from '../../ui/card.tsx';

const MOST_CHANGES = 10;
const MOST_INCIDENTS = 5;

export function Lately({ clusters }: { clusters: readonly ClusterView[] }) {
  return (
    <div className="grid grid-cols-[minmax(0,1fr)_minmax(0,2fr)] gap-3.5 max-[1699px]:hidden">
      <LatestIncidents />
      <LatestChanges clusters={clusters} />
    </div>
  );
}

function LatestIncidents() {
  const known = useStore(incidents).slice(0, MOST_INCIDENTS);
  return (
    <Card title="Latest incidents" aside="of clusters and hosts">
      {known.length === 0 && <p className="text-dim">No known incidents.</p>}
      {known.map((incident) => (
        <IncidentLink key={incident.incidentId} incident={incident} />
      ))}
    </Card>
  );
}

function IncidentLink({ incident }: { incident: Incident }) {
  const href = useAtNow((now) => addressOf(incident, now));
  return (
    <a href={href} className="-mx-1.5 flex gap-2 rounded-md p-1.5 hover:bg-raise">
      <IncidentLine incident={incident} />
    </a>
  );
}

/** The end of the audit, without what happened before today's clusters. */
function LatestChanges({ clusters }: { clusters: readonly ClusterView[] }) {
  const { data, error } = useAudit({ limit: MOST_CHANGES });
  const sinceUnixMs = Math.min(...clusters.map(({ createdAtUnixMs }) => createdAtUnixMs));
  const entries = data?.filter((entry) => (entry.endedAtUnixMs ?? entry.startedAtUnixMs) >= sinceUnixMs) ?? [];
  return (
    <Card title="Latest changes" aside="by this console">
      {error !== null && <p className="text-dim">The audit log cannot be read now.</p>}
      {data !== undefined && entries.length === 0 && <p className="text-dim">None yet.</p>}
      {entries.length > 0 && <AuditTable entries={entries} withTarget />}
    </Card>
  );
}

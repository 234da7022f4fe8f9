/** A cluster's settings,  its audit, and apart from these its end. */
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { AuditTable } from '../../../actions/audit/audit-table.tsx';
import { useAudit } from '../../../actions/audit/use-audit.ts';
import { ask } from '../../../actions/requests.ts';
import { fleet } from '../../../live/fleet.ts';
import { formatRoute } from '../../../route/route.ts';
import { useStore } from '../../../state/store.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { RunbookLink } from '../../../ui/runbook-link.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { Maintenance } from './maintenance.tsx';
import { SharedCard } from './shared-card.tsx';

export function SettingsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  return (
    <>
      <div className="grid grid-cols-[repeat(auto-fit,minmax(420px,1fr))] gap-3.5">
        <Maintenance cluster={cluster} />
        <div className="grid gap-3.5">
          <UpgradeCard />
          <SharedCard cluster={cluster} />
        </div>
      </div>
      <AuditCard cluster={cluster} />
      <Card title="Destroy" aside="cannot be undone" className="mt-6 border-edge">
        <ul>
          <WorkRow
            title={`Destroy ${cluster.name}`}
            verb="Destroy"
            danger
            said="Removes the nodes and all data from the hosts, and checks that nothing is left."
            testId="maintain-destroy"
            onClick={() => ask({ kind: 'clusterDestroy', clusterId, confirmName: '' })}
          />
        </ul>
      </Card>
    </>
  );
}

const MOST = 200;
const AT_FIRST = 8;

/** The audit of this cluster: who changed it, when and why, with all commands. */
function AuditCard({ cluster }: { cluster: ClusterView }) {
  const { data: last = null, error: failure } = useAudit({ limit: MOST, cluster: cluster.name });
  const [all, setAll] = useState(false);
  // The audit knows clusters by name, and an earlier one may have had this name.
  const entries = (last ?? []).filter(
    (entry) => (entry.endedAtUnixMs ?? entry.startedAtUnixMs) >= cluster.createdAtUnixMs,
  );
  const aside = (
    <a href={formatRoute({ screen: 'audit' })} className="text-accent hover:underline">
      fleet audit log
    </a>
  );
  return (
    <Card title="Audit" aside={aside} testId="audit-card">
      <FailureNote failure={failure} />
      {last !== null && entries.length === 0 && (
        <p className="text-dim">This console has not changed the cluster yet.</p>
      )}
      {entries.length > 0 && <AuditTable entries={all ? entries : entries.slice(0, AT_FIRST)} />}
      {entries.length > AT_FIRST && (
        <Button look="ghost" size="sm" className="-ml-2" onClick={() => setAll(!all)}>
          {all ? 'Show fewer' : `Show all ${entries.length}`}
        </Button>
      )}
    </Card>
  );
}

/** An upgrade is a plan like any other, so this only says where it is. */
function UpgradeCard() {
  const release = useStore(fleet, (value) => value?.engineVersion);
  return (
    <Card title="Upgrade" aside={<RunbookLink runbook="upgrade-gone-wrong" isShort />}>
      <p>
        This console comes with node release <span className="font-mono text-xs">{release}</span>.{' '}
        <span className="text-dim">
          To upgrade nodes that run a different release, click Review next to Plan, then apply the plan. The nodes are
          upgraded one by one.
        </span>
      </p>
    </Card>
  );
}

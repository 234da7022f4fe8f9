/** A cluster's settings, the plan that brings its hosts to them, its audit, and apart from these its end. */
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { ask } from '../../../actions/requests.ts';
import { Card } from '../../../ui/card.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { AuditCard } from './audit-card.tsx';
import { Maintenance } from './maintenance.tsx';
import { PlanCard } from './plan-card.tsx';
import { SharedCard } from './shared-card.tsx';
import { UpgradeCard } from './upgrade-card.tsx';

export function SettingsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  // "Continue" leads here. The card keeps its place while the tab is open.
  const [isPlanFirst] = useState(cluster.change?.remedies?.[0]?.kind === 'applyPlan');
  return (
    <>
      {isPlanFirst && <PlanCard cluster={cluster} />}
      <div className="grid grid-cols-[repeat(auto-fit,minmax(420px,1fr))] gap-3.5">
        <Maintenance cluster={cluster} />
        <div className="grid gap-3.5">
          <UpgradeCard />
          <SharedCard cluster={cluster} />
        </div>
      </div>
      {!isPlanFirst && <PlanCard cluster={cluster} />}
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

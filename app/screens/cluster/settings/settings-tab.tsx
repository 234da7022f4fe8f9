/** The settings of a cluster, and its restart. Each opens a dialog first. */
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { describeProxy } from '../../../../electron/contract/basics/proxy.ts';
import { pendingSettingsOf, settingTexts } from '../../../../electron/contract/model/settings.ts';
import { ClusterDialogButton } from '../../../dialogs/cluster-dialog-button.tsx';
import { openChangeDialog, openClusterDialog } from '../../../dialogs/requests.ts';
import { PendingSettingsNotice } from '../../../dialogs/rollout/apply.tsx';
import { fleetStore } from '../../../live/fleet.ts';
import { dialogNeeds } from '../../../route/needs.ts';
import { useStore } from '../../../state/store.ts';
import { Card } from '../../../ui/card.tsx';
import { ValueActionRow } from '../../../ui/value-action-row.tsx';
import { ClusterRecordView } from './shared-record.tsx';

export function SettingsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId, lastApplied: applied = cluster } = cluster;
  const notApplied = pendingSettingsOf(cluster);
  // Without the other CA's key, a CA replacement can be finished but not abandoned.
  const mustFinish = cluster.keys?.replacement === 'keepsFormer' || cluster.keys?.replacement === 'superseded';
  const mayAbandon =
    cluster.lifecycle === 'destroying'
      ? cluster.remedies?.some(({ kind }) => kind === 'abandonChange')
      : !cluster.isBehind && cluster.unfinished.length > (mustFinish ? 1 : 0);
  const release = useStore(fleetStore, (value) => value?.engineVersion);
  const buttons = (
    <span className="flex gap-1.5">
      <ClusterDialogButton
        dialog="apply"
        clusterId={clusterId}
        data-testid="apply-open"
        title={`Compares the hosts with the saved configuration. The plan also upgrades the nodes to ${release}.`}
      >
        Plan and upgrade…
      </ClusterDialogButton>
      <ClusterDialogButton dialog="file" clusterId={clusterId} data-testid="maintain-file">
        Cluster file…
      </ClusterDialogButton>
      <ClusterDialogButton dialog="restart" clusterId={clusterId} data-testid="maintain-restart">
        Restart nodes…
      </ClusterDialogButton>
    </span>
  );
  return (
    <>
      <Card title="Configuration">
        {notApplied.length > 0 && <PendingSettingsNotice clusterId={clusterId} what={notApplied.join(', ')} />}
        <ul>
          {mayAbandon && (
            <ValueActionRow
              title="Unfinished"
              verb="Abandon"
              said={<span className="font-medium text-warn">{cluster.unfinished.join(' ')}</span>}
              testId="maintain-abandon"
              needs="abandon"
              onClick={() => openChangeDialog({ kind: 'abandon', clusterId })}
            />
          )}
          <ValueActionRow
            title="General"
            verb="Change"
            said={
              <>
                <dl className="max-w-4xl columns-2xs gap-10">
                  {Object.values(settingTexts).map(({ label, meaning, show, showPlain = show }) => (
                    <div key={label} title={meaning} className="flex justify-between gap-3 pb-1">
                      <dt>{label}</dt>
                      <dd className="text-text">{showPlain(applied.settings ?? {})}</dd>
                    </div>
                  ))}
                </dl>
              </>
            }
            testId="maintain-settings"
            needs={dialogNeeds.settings}
            onClick={() => openClusterDialog('settings', clusterId)}
          />
          <ValueActionRow
            title="Timeouts"
            verb="Change"
            said={`Heartbeat ${applied.heartbeatMs} ms, election ${applied.electionTimeoutMs} ms`}
            testId="maintain-timeouts"
            needs={dialogNeeds.timeouts}
            onClick={() => openClusterDialog('timeouts', clusterId)}
          />
          <ValueActionRow
            title="Proxy"
            verb="Change"
            said={cluster.proxy ? describeProxy(cluster.proxy) : 'None'}
            testId="maintain-proxy"
            needs={dialogNeeds.proxy}
            onClick={() => openClusterDialog('proxy', clusterId)}
          />
        </ul>
      </Card>
      <Card title="Maintenance" aside={buttons} testId="shared-card">
        <ClusterRecordView cluster={cluster} />
      </Card>
    </>
  );
}

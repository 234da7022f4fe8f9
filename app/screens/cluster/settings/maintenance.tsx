/** The settings of a cluster, and its restart. Each opens a dialog first. */
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { describeProxy } from '../../../../electron/contract/proxy.ts';
import { notAppliedOf, settingTexts } from '../../../../electron/contract/settings.ts';
import { ask, openClusterDialog } from '../../../actions/requests.ts';
import { NotApplied } from '../../../actions/rollout/apply.tsx';
import { Card } from '../../../ui/card.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { ProxyDialog } from './alert-dialogs.tsx';

const NO_WAY_BACK =
  'You cannot downgrade this cluster to Synod 0.1.1 or earlier: it has accepted a write that is too large for those releases (for example, over 1.5 MiB).';

export function Maintenance({ cluster }: { cluster: ClusterView }) {
  const [isProxyOpen, setProxyOpen] = useState(false);
  const { clusterId, lastApplied: applied = cluster } = cluster;
  const notApplied = notAppliedOf(cluster);
  // Without the key of the other authority, a replacement can only be finished.
  const mustFinish = cluster.keys?.replacement === 'keepsFormer' || cluster.keys?.replacement === 'superseded';
  const mayAbandon =
    cluster.lifecycle === 'destroying'
      ? cluster.remedies?.some(({ kind }) => kind === 'abandonChange')
      : !cluster.isBehind && cluster.unfinished.length > (mustFinish ? 1 : 0);
  const hasLargeWrites = cluster.nodes.some(({ sample }) => sample?.hasLargeWrites);
  return (
    <Card
      title="Settings"
      aside={
        cluster.quorum.voters > cluster.quorum.size
          ? 'the cluster keeps running during changes'
          : 'writes stop while a node restarts'
      }
    >
      {notApplied.length > 0 && <NotApplied clusterId={clusterId} what={notApplied.join(', ')} />}
      <ul>
        {mayAbandon && (
          <WorkRow
            title="Abandon the unfinished change"
            verb="Abandon"
            said={<span className="font-medium text-warn">{cluster.unfinished.join(' ')}</span>}
            testId="maintain-abandon"
            onClick={() => ask({ kind: 'abandon', clusterId })}
          />
        )}
        <WorkRow
          title="Plan"
          verb="Review"
          said="Compares the hosts with the cluster's saved configuration, and shows the changes to apply."
          testId="apply-open"
          onClick={() => openClusterDialog('apply', clusterId)}
        />
        <WorkRow
          title="Quota, history, limits and metrics"
          verb="Change"
          said={
            <>
              {Object.values(settingTexts).map(({ label, show }) => (
                <span key={label} className="mr-3 inline-block">
                  {label} <b className="font-medium text-text">{show(applied.settings ?? {})}</b>
                </span>
              ))}
              {hasLargeWrites && <span className="block">{NO_WAY_BACK}</span>}
            </>
          }
          testId="maintain-settings"
          onClick={() => openClusterDialog('settings', clusterId)}
        />
        <WorkRow
          title="Timeouts"
          verb="Change"
          said={`Heartbeat ${applied.heartbeatMs} ms, election ${applied.electionTimeoutMs} ms.`}
          testId="maintain-timeouts"
          onClick={() => openClusterDialog('timeouts', clusterId)}
        />
        <WorkRow
          title="Proxy for alerts and S3"
          verb="Change"
          said={cluster.proxy ? describeProxy(cluster.proxy) : 'None: the nodes connect directly.'}
          testId="maintain-proxy"
          onClick={() => setProxyOpen(true)}
        />
        <WorkRow
          title="Cluster file"
          verb="Show"
          said="Hosts, addresses, labels and settings as YAML. Save the file, or apply an edited version."
          testId="maintain-file"
          onClick={() => openClusterDialog('file', clusterId)}
        />
        <WorkRow
          title="Restart nodes one by one"
          verb="Restart"
          said="Followers restart first. The leader transfers leadership and restarts last."
          testId="maintain-restart"
          onClick={() => openClusterDialog('restart', clusterId)}
        />
      </ul>
      {isProxyOpen && <ProxyDialog cluster={cluster} onClose={() => setProxyOpen(false)} />}
    </Card>
  );
}

/** The key figures that neither the header nor the charts show. */
import { describeTimeUntilFull } from '../../../../cluster-node/shared/contract/common/growth.ts';
import { formatBytes, formatPercent } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { takesBackups } from '../../../../electron/contract/model/scheduled-backups.ts';
import type { ClusterTab } from '../../../route/route.ts';
import { useLinkKeepingPeriod } from '../../../route/router.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { isAllowed } from '../../../state/person.ts';
import { TimeAgo } from '../../../ui/figures.tsx';
import { HeadlineMetric, HeadlineMetricRow } from '../../../ui/key-figure.tsx';
import { useManualBackups } from '../backups/use-backups.ts';
import { clusterQuotaOf } from '../../../../electron/shared/node-figures.ts';
import { useHosts } from '../../../live/fleet.ts';

interface FigureProps {
  readonly cluster: ClusterView;
  readonly href: string;
}

export function ClusterHeadlineMetrics({ cluster }: { cluster: ClusterView }) {
  const linkAtTime = useLinkKeepingPeriod();
  const linkTo = (tab: ClusterTab) => linkAtTime({ screen: 'cluster', clusterId: cluster.clusterId, tab });
  return (
    <HeadlineMetricRow isCurrent={useEngineConnected()}>
      <Quota cluster={cluster} href={linkTo('settings')} />
      <LastBackup cluster={cluster} href={linkTo('backups')} />
    </HeadlineMetricRow>
  );
}

/** If no quota is configured, it is the memory that the smallest host can spare. */
function Quota({ cluster, href }: FigureProps) {
  const quota = clusterQuotaOf(cluster.nodes);
  const host = useHosts().find(({ hostId }) => hostId === quota?.setBy?.hostId);
  const tone = cluster.diagnoses.find(({ kind }) => kind === 'quotaReached')?.level;
  const [filling] = cluster.nodes
    .flatMap(({ sample }) => sample?.growth?.quota ?? [])
    .sort((a, b) => a.fullInMs - b.fullInMs);
  return (
    <HeadlineMetric
      term="Quota used"
      href={href}
      tone={tone ?? (filling && 'warn')}
      note={
        filling && !tone
          ? `· ${describeTimeUntilFull(filling)}`
          : quota
            ? `of ${quota.quotaBytes === cluster.settings?.quotaBytes ? '' : 'about '}${formatBytes(quota.quotaBytes)}${host ? ` on ${host.name}` : ''}`
            : ''
      }
    >
      {quota === undefined ? null : formatPercent(quota.usedRatio)}
    </HeadlineMetric>
  );
}

function LastBackup({ cluster: { clusterId, backups: scheduled }, href }: FigureProps) {
  const seesManual = isAllowed('backups.list');
  const { data: backups = seesManual ? undefined : [] } = useManualBackups(clusterId);
  const { lastAtUnixMs, trouble } = scheduled;
  const isOn = takesBackups(scheduled);
  const byHand = backups?.find(({ isThere, isCutOff }) => isThere && !isCutOff);
  const isLater = lastAtUnixMs != null && lastAtUnixMs > (byHand?.createdAtUnixMs ?? 0);
  const last = isLater ? { createdAtUnixMs: lastAtUnixMs, isKnownOnly: false } : byHand;
  const isUnknown = last === undefined && (backups === undefined || (isOn && lastAtUnixMs === undefined));
  const none = isOn ? 'yet' : !seesManual ? '' : backups?.length === 0 ? 'by this console' : 'still available';
  const usual = last === undefined ? none : last.isKnownOnly ? 'may be stale' : '';
  const problem = trouble?.condition === 'backupFailed' ? 'failing' : 'overdue';
  const note = trouble ? problem : usual;
  return (
    <HeadlineMetric
      term={seesManual ? 'Last backup' : 'Last scheduled backup'}
      href={href}
      note={note}
      tone={trouble ? 'warn' : undefined}
    >
      {isUnknown ? null : last === undefined ? 'none' : <TimeAgo at={last.createdAtUnixMs} />}
    </HeadlineMetric>
  );
}

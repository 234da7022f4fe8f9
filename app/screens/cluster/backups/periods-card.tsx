/** What the store alone can restore, and what a loss of all hosts would cost. */
import { firstSecondOf, type Restorable } from '../../../../cluster-node/shared/contract/services/periods.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import {
  couldSendLog,
  describeGap,
  describeLoss,
  describeOrigin,
  type Loss,
  WITHOUT_LOG,
} from '../../../../electron/contract/scheduled-backups.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { useAtNow } from '../../../state/clock.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { Unknown } from '../../../ui/figures.tsx';
import { Prose } from '../../../ui/prose.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatCount, formatMoment } from '../../../words/format.ts';
import { useScheduled } from './use-backups.ts';

export function PeriodsCard({ cluster }: { cluster: ClusterView }) {
  const { loss = { kind: 'unknown' }, isLogSent } = cluster.backups ?? {};
  const { data: { periods = [], gaps = [], unknown = [] } = {}, isSuccess } = useScheduled(cluster);
  const isCurrent = useEngineReached();
  return (
    <Card
      title="Recovery point"
      aside="what you can restore if only the backup destination survives"
      testId="restorable"
    >
      <p className="text-dim">Data at risk if all hosts are lost: {isCurrent ? <Cost loss={loss} /> : <Unknown />}</p>
      <Problems cluster={cluster} />
      {couldSendLog(cluster) && (
        <div className="mt-2 flex items-center gap-2">
          <p className="min-w-0 flex-1 text-dim">
            {WITHOUT_LOG} Otherwise, you cannot restore to a time between backups.
          </p>
          <Button needsEngine onClick={() => openClusterDialog('recordChanges', cluster.clusterId)}>
            Record changes…
          </Button>
        </div>
      )}
      {periods.length > 0 && <Periods periods={periods} gaps={gaps} />}
      {isLogSent && loss.kind === 'everything' && isSuccess && periods.length === 0 && unknown.length === 0 && (
        <p className="mt-2 text-dim">
          Point-in-time restore is not possible until the first backup reaches the backup destination.
        </p>
      )}
    </Card>
  );
}

function Cost({ loss }: { loss: Loss }) {
  const text = useAtNow((now) => describeLoss(loss, now));
  return (
    <b className={loss.kind === 'since' && loss.verified ? 'font-medium text-text' : 'font-medium text-warn'}>
      {text}.
    </b>
  );
}

function Problems({ cluster }: { cluster: ClusterView }) {
  const { backups, cautions = [] } = cluster;
  const ofDirectory = cautions
    .filter(({ kind }) => kind === 'backupFolder')
    .map(({ cause, nextStep }) => ({ text: cause, nextStep }));
  const reported = backups?.trouble ?? backups?.problem;
  return (reported ? [reported] : ofDirectory).map(({ text, nextStep }) => (
    <p key={text} className="mt-2 [overflow-wrap:anywhere]">
      <span className="font-medium text-warn">{text}</span> <Prose text={nextStep} />
    </p>
  ));
}

function Periods({ periods, gaps }: Restorable) {
  const rows = [
    ...periods.map((period) => ({
      ...period,
      isGap: false,
      text: `backup and log: revisions ${formatCount(period.from.revision)} to ${formatCount(period.to.revision)}${describeOrigin(period)}`,
    })),
    ...gaps.map((gap) => ({ ...gap, isGap: true, text: `gap: ${describeGap(gap)}` })),
  ];
  return (
    <div className="mt-2 max-h-60 overflow-y-auto">
      <Table
        className="whitespace-nowrap"
        rows={rows.sort((a, b) => a.from.atUnixMs - b.from.atUnixMs).reverse()}
        columns={{
          from: ({ from, isGap }) => formatMoment(isGap ? from.atUnixMs : firstSecondOf(from)),
          to: ({ to, isGap }) => (to === null ? 'now' : formatMoment(isGap ? firstSecondOf(to) : to.atUnixMs)),
          'files at the destination': ({ text }) => text,
        }}
        classes={{ from: 'tabular-nums', 'files at the destination': 'w-full whitespace-normal' }}
        rowClass={({ isGap }) => isGap && 'text-warn'}
      />
    </div>
  );
}

/** Restores a cluster in place: what would change, a typed confirmation, then the progress. */
import { FileArchive } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import type { RestorePreview, RestoreSource } from '../../../../electron/contract/restore.ts';
import { OfferKey, SourcePicker, SourceProgress, useBackupSource } from '../../../actions/backup/backup-source.tsx';
import { Line } from '../../../actions/backup/folder-view.tsx';
import { ChosenMoment, KindSwitch, MomentPicker, type RestoreKind } from '../../../actions/backup/moment-picker.tsx';
import { useMoment } from '../../../actions/backup/use-moment.ts';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { InOrder } from '../../../actions/in-order.tsx';
import type { ClusterDialogProps } from '../../../actions/requests.ts';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Objections } from '../../../ui/objections.tsx';
import { formatCount, formatDateTime } from '../../../words/format.ts';
import { useAllBackups } from './use-backups.ts';

/** `file`: the backup that is selected at first. Without it, the source of an unfinished restore is. */
export function RestoreFileDialog(props: ClusterDialogProps & { file?: string; first?: RestoreKind }) {
  const { cluster, onClose, file, first = 'backup' } = props;
  const command = cluster.remedies?.find((remedy) => remedy.command)?.command;
  const unfinished = file === undefined && command?.kind === 'restore' ? command : null;
  const isMoment = unfinished?.revision !== undefined;
  const [kind, setKind] = useState<RestoreKind>(isMoment ? 'moment' : first);
  const chosen = useBackupSource(isMoment ? undefined : (file ?? unfinished?.file));
  const moment = useMoment({ into: cluster, unfinished: unfinished?.revision, isShown: kind === 'moment' });
  const { picked } = chosen;
  const { path = null, name } = kind === 'moment' ? (moment.replayed ?? {}) : { path: chosen.path, name: picked?.from };
  const source = path === null ? null : ({ kind: 'backup', path, name } as const);
  const isChosen = (kind === 'moment' ? moment.replayed : picked) !== null;
  return (
    <RestoreDialog
      {...{ cluster, onClose, source }}
      title={`Restore a ${kind === 'moment' ? 'point in time' : kind} into ${cluster.name}`}
      verb="Restore"
      renderWayOut={() => kind === 'backup' && <OfferKey source={chosen} />}
    >
      {!isChosen && <KindSwitch value={kind} onChange={setKind} />}
      {kind === 'moment' && (isChosen ? <ChosenMoment source={moment} /> : <MomentPicker source={moment} />)}
      {kind === 'backup' && picked === null && (
        <>
          <ListedBackups cluster={cluster} onPick={(from) => chosen.pick({ from })} />
          <SourcePicker source={chosen} />
        </>
      )}
      {kind === 'backup' && picked !== null && (
        <>
          <p className="flex items-center gap-3">
            <code className="min-w-0 flex-1 font-mono text-xs [overflow-wrap:anywhere]">{picked.from}</code>
            <Button size="sm" onClick={() => chosen.pick(null)}>
              Select another file
            </Button>
          </p>
          <SourceProgress source={chosen} />
        </>
      )}
    </RestoreDialog>
  );
}

export function ListedBackups({
  cluster,
  onPick,
}: Pick<ClusterDialogProps, 'cluster'> & { onPick: (file: string) => void }) {
  const usable = useAllBackups(cluster).backups.filter(({ defect }) => defect === null);
  return (
    <ul
      className="max-h-40 overflow-y-auto rounded-lg border border-line bg-bg empty:hidden"
      aria-label={`Backups of ${cluster.name}`}
    >
      {usable.map(({ file, createdAtUnixMs, revision }) => (
        <Line key={file} icon={FileArchive} aside={`revision ${formatCount(revision)}`} onClick={() => onPick(file)}>
          {formatDateTime(createdAtUnixMs)}
        </Line>
      ))}
    </ul>
  );
}

export function GoBackDialog({ cluster, onClose, generation }: ClusterDialogProps & { generation: number }) {
  const source = { kind: 'setAside', generation } as const;
  return (
    <RestoreDialog
      {...{ cluster, onClose, source }}
      title={`Roll back a restore or recovery of ${cluster.name}`}
      verb="Roll back"
    />
  );
}

function RestoreDialog(
  props: ClusterDialogProps & {
    /** null: not selected yet. */
    source: RestoreSource | null;
    title: string;
    verb: string;
    renderWayOut?: () => ReactNode;
    children?: ReactNode;
  },
) {
  const { cluster, source, ...dialog } = props;
  return (
    <ChangeDialog
      {...dialog}
      size="lg"
      description="The cluster keeps its hosts, ports and certificates. Its current data is set aside on the hosts, so you can roll back to it later."
      look="dangerSolid"
      confirm={{ name: cluster.name, that: 'its data will be replaced' }}
      asksWhy
      order={source && { clusterId: cluster.clusterId, source }}
      preview={{ ask: calls.restores.preview.call, render: (preview) => <PreviewView preview={preview} /> }}
      run={(order, { shown: { consent, downgrade }, confirmName, why }) =>
        calls.restores.run.call({ ...order, consent, acceptDowngrade: downgrade, confirmName, why })
      }
    />
  );
}

function PreviewView({ preview }: { preview: RestorePreview }) {
  return (
    <div className="grid gap-3" data-testid="restore-preview">
      <ul className="grid gap-1 rounded-lg border border-line bg-bg px-3 py-2 [overflow-wrap:anywhere]">
        {preview.facts.map((fact) => (
          <li key={fact} className="not-last:font-medium last:text-dim">
            {fact}
          </li>
        ))}
      </ul>
      <Objections refusals={preview.refusals} warnings={preview.warnings} remedies={preview.remedies} />
      <InOrder runs={preview.runs} />
    </div>
  );
}

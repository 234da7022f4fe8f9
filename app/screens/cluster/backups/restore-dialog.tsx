/** Restores a cluster in place: what would change, a typed confirmation, then the progress. */
import { FileArchive } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import type { RestorePreview, RestoreSource } from '../../../../electron/contract/changes/restore.ts';
import {
  DecryptionKeyPrompt,
  BackupSourcePicker,
  BackupSourceProgress,
  useBackupSource,
} from '../../../dialogs/backup/backup-source.tsx';
import { FolderBrowserRow } from '../../../dialogs/backup/folder-view.tsx';
import {
  RestoreKindSwitch,
  RestorePointPicker,
  type RestoreKind,
} from '../../../dialogs/backup/restore-point-picker.tsx';
import { useRestorePoint } from '../../../dialogs/backup/use-restore-point.ts';
import { PreviewView } from '../../../dialogs/preview-view.tsx';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { formatCount, formatDateTime } from '../../../words/format.ts';
import { useAllBackups } from './use-backups.ts';

/** `file`: the initially selected backup. Defaults to the source of an unfinished restore. */
export function RestoreBackupDialog(props: ClusterDialogProps & { file?: string; first?: RestoreKind }) {
  const { cluster, onClose, file, first = 'backup' } = props;
  const command = cluster.remedies?.find((remedy) => remedy.command)?.command;
  const unfinished = file === undefined && command?.kind === 'restore' ? command : null;
  const isRestorePoint = unfinished?.revision !== undefined;
  const [kind, setKind] = useState<RestoreKind>(isRestorePoint ? 'pointInTime' : first);
  const chosen = useBackupSource(isRestorePoint ? undefined : (file ?? unfinished?.file));
  const restorePoint = useRestorePoint({
    into: cluster,
    unfinished: unfinished?.revision,
    isShown: kind === 'pointInTime',
  });
  const { picked } = chosen;
  const { path = null, name } =
    kind === 'pointInTime' ? (restorePoint.replayed ?? {}) : { path: chosen.path, name: picked?.from };
  const source = path === null ? null : ({ kind: 'backup', path, name } as const);
  const isChosen = (kind === 'pointInTime' ? restorePoint.replayed : picked) !== null;
  return (
    <RestoreDialog
      {...{ cluster, onClose, source }}
      title={`Restore a ${kind === 'pointInTime' ? 'point in time' : kind} into ${cluster.name}`}
      verb="Restore"
      renderRemedy={() => kind === 'backup' && <DecryptionKeyPrompt source={chosen} />}
    >
      {!isChosen && <RestoreKindSwitch value={kind} onChange={setKind} />}
      {kind === 'pointInTime' && <RestorePointPicker source={restorePoint} />}
      {kind === 'backup' && picked === null && (
        <>
          <ListedBackups cluster={cluster} onPick={(from) => chosen.pick({ from })} />
          <BackupSourcePicker source={chosen} />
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
          <BackupSourceProgress source={chosen} />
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
        <FolderBrowserRow
          key={file}
          icon={FileArchive}
          aside={`revision ${formatCount(revision)}`}
          onClick={() => onPick(file)}
        >
          {formatDateTime(createdAtUnixMs)}
        </FolderBrowserRow>
      ))}
    </ul>
  );
}

export function UndoRestoreDialog({ cluster, onClose, generation }: ClusterDialogProps & { generation: number }) {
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
    renderRemedy?: () => ReactNode;
    children?: ReactNode;
  },
) {
  const { cluster, source, renderRemedy = () => null, ...dialog } = props;
  return (
    <RequestDialog
      {...dialog}
      size="lg"
      description="The cluster keeps its hosts, ports and certificates. Its current data is set aside on the hosts, so you can roll back to it later."
      variant="dangerSolid"
      terms={{ obstacle: source === null && 'A verified backup or point in time is needed first.' }}
      result={{ renderRemedy }}
      request={source && { kind: 'clusterRestore', clusterId: cluster.clusterId, source }}
      preview={{ render: (preview) => <RestorePreviewView preview={preview} /> }}
    />
  );
}

function RestorePreviewView({ preview }: { preview: RestorePreview }) {
  return (
    <PreviewView preview={preview} testId="restore-preview">
      <ul className="grid gap-1 rounded-lg border border-line bg-bg px-3 py-2 [overflow-wrap:anywhere]">
        {preview.facts.map((fact) => (
          <li key={fact} className="not-last:font-medium last:text-dim">
            {fact}
          </li>
        ))}
      </ul>
    </PreviewView>
  );
}

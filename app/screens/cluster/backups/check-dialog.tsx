/** Checks that backups can be restored. No host is changed. */
import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { describeRehearsal, type Rehearsal } from '../../../../electron/contract/rehearsal.ts';
import { replayedIn } from '../../../../electron/contract/restore.ts';
import { takesBackups } from '../../../../electron/contract/scheduled-backups.ts';
import { isLocalPath, pathIn } from '../../../../electron/shared/local-paths.ts';
import { SourcePicker, SourceProgress, useBackupSource } from '../../../actions/backup/backup-source.tsx';
import { FolderView, useFolder } from '../../../actions/backup/folder-view.tsx';
import { IdentityField, isWholeIdentity } from '../../../actions/backup/place-fields.tsx';
import { useVerified, VerifiedView } from '../../../actions/backup/verified-view.tsx';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { StartedOperation, useWatching } from '../../../actions/operation-progress.tsx';
import type { ClusterDialogProps } from '../../../actions/requests.ts';
import { isRunning, useOperation } from '../../../live/operations.ts';
import { calls, refresh } from '../../../state/calls.ts';
import { Busy } from '../../../ui/busy.tsx';
import { cn } from '../../../ui/class-names.ts';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { formatMoment } from '../../../words/format.ts';
import { useAllBackups } from './use-backups.ts';

/** Rehearses a restore from the destination. Without a destination, it verifies the newest backup. */
export function CheckDialog({ cluster, onClose }: ClusterDialogProps) {
  const { clusterId, name, backups } = cluster;
  const [isOfFile, setOfFile] = useState(false);
  const [identity, setIdentity] = useState('');
  const test = useMutation(calls.backups.test.mutationOptions());
  const operation = useOperation(test.data?.operationId ?? null);
  useWatching(operation?.state === 'succeeded' ? operation.operationId : '');
  const isTesting = test.isPending || (test.isSuccess && (operation === null || isRunning(operation)));
  const content = () => {
    if (isOfFile) return <FileCheck />;
    if (test.isError) return <FailureNote failure={test.error} />;
    if (!test.isIdle && operation?.state !== 'succeeded') return <StartedOperation operation={operation} />;
    if (backups?.settings.store === undefined)
      return operation ? <p>{operation.outcome}</p> : <NewestCheck cluster={cluster} />;
    if (test.isIdle && backups.loss?.kind === 'everything' && backups.loss.cause === 'nothingSent')
      return <p>The destination has no backup of this data yet.</p>;
    const isEncrypted = backups.settings.recipients !== undefined;
    return (
      <>
        {isEncrypted && <IdentityField value={identity} onChange={setIdentity} />}
        {!isEncrypted || isWholeIdentity(identity) ? (
          <DestinationCheck {...{ clusterId, identity }} />
        ) : (
          <p className="empty:hidden">{operation?.outcome}</p>
        )}
      </>
    );
  };
  return (
    <Dialog
      open
      onClose={onClose}
      title={isOfFile ? 'Check a backup file' : `Check the backups of ${name}`}
      buttons={[
        { label: isOfFile ? 'Back' : 'Another file…', isAside: true, onClick: () => setOfFile(!isOfFile) },
        { label: 'Close', onClick: onClose },
        !isOfFile &&
          takesBackups(backups) && {
            label: 'Test with a new backup',
            title: 'A node takes a backup now and sends it to the destination, and the other nodes read it.',
            look: 'primary',
            needsEngine: true,
            disabled: isTesting,
            onClick: () => test.mutate({ clusterId }),
          },
      ]}
    >
      <div className="grid gap-3 [overflow-wrap:anywhere]">{content()}</div>
    </Dialog>
  );
}

/** Verifies one listed backup. A backup that is not on this computer can be saved here. */
export function BackupDetailsDialog({ file, onClose }: { file: string; onClose: () => void }) {
  const folder = useFolder();
  const frame = { title: 'Backup', description: <span className="[overflow-wrap:anywhere]">{file}</span>, onClose };
  if (isLocalPath(file))
    return (
      <Dialog open {...frame}>
        <FileCheck file={file} />
      </Dialog>
    );
  return (
    <ChangeDialog
      {...frame}
      verb="Save in this directory"
      closeLabel="Close"
      order={folder.shown?.folder ?? null}
      run={(at) => calls.backups.save.call({ from: file, to: pathIn(at, file) })}
      renderResult={({ path }) => <p className="[overflow-wrap:anywhere]">Saved to {path}.</p>}
    >
      <FileCheck file={file} />
      <FolderView folder={folder} />
    </ChangeDialog>
  );
}

function NewestCheck({ cluster }: { cluster: ClusterView }) {
  const { backups, isLoading } = useAllBackups(cluster);
  if (isLoading) return <Busy>Querying the hosts…</Busy>;
  const file = backups.find(({ defect }) => defect === null)?.file;
  return (
    <>
      <p className="text-dim">{file ?? `No backup of ${cluster.name} was found. Select a file to check.`}</p>
      <FileCheck key={file} file={file} />
    </>
  );
}

/** Without `file`, the operator selects one. */
function FileCheck({ file }: { file?: string | undefined }) {
  const source = useBackupSource(file);
  const verified = useVerified(source.path);
  return (
    <div className="grid gap-3">
      {file === undefined && <SourcePicker source={source} />}
      <SourceProgress source={source} failure={verified.error} />
      <VerifiedView verified={verified} />
    </div>
  );
}

/** Unmounting it stops the rehearsal. */
function DestinationCheck({ clusterId, identity }: { clusterId: string; identity: string }) {
  const [progress, setProgress] = useState('starting');
  const { data, error, isFetching } = useQuery({
    queryKey: ['rehearsal', clusterId, identity],
    queryFn: ({ signal }) => {
      const events = calls.restores.rehearse.call({ cluster: clusterId, identity }, { signal });
      return replayedIn(events, ({ text }) => setProgress(text)).finally(() => refresh(calls.restores.lastRehearsals));
    },
  });
  if (isFetching) return <Busy>Rehearsing a restore on this computer: {progress}…</Busy>;
  return error === null && data ? <Result rehearsal={data} /> : <FailureNote failure={error} />;
}

function Result({ rehearsal }: { rehearsal: Rehearsal }) {
  const { problems, notes } = rehearsal;
  const [verdict, ...facts] = describeRehearsal(rehearsal, formatMoment);
  return (
    <div className="grid gap-1.5 [overflow-wrap:anywhere]" data-testid="rehearsal-result">
      <p className={cn('font-medium', problems.length > 0 ? 'text-bad' : rehearsal.warning && 'text-warn')}>
        {verdict}
      </p>
      {problems.map(({ message, nextStep }) => (
        <p key={message}>
          <span className="text-warn">{message}</span> {nextStep}
        </p>
      ))}
      {[...facts, ...notes].map((text) => (
        <p key={text} className="text-dim">
          {text}
        </p>
      ))}
    </div>
  );
}

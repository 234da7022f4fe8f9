/** Checks that backups can be restored. No host is changed. */
import { useMutation, useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { describeRehearsal, type RestoreRehearsal } from '../../../../electron/contract/changes/rehearsal.ts';
import { awaitReplayResult } from '../../../../electron/contract/changes/restore.ts';
import { takesBackups } from '../../../../electron/contract/model/scheduled-backups.ts';
import { isLocalPath, joinLocalPath } from '../../../../electron/shared/local-paths.ts';
import { BackupSourcePicker, BackupSourceProgress, useBackupSource } from '../../../dialogs/backup/backup-source.tsx';
import { FolderBrowser, useFolderBrowser } from '../../../dialogs/backup/folder-view.tsx';
import { AgeIdentityField, isCompleteAgeIdentity } from '../../../dialogs/backup/place-fields.tsx';
import { useVerifiedBackup, VerifiedBackupView } from '../../../dialogs/backup/verified-view.tsx';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { StartedOperationView, useWatchedOperation } from '../../../dialogs/operation-progress.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { isOperationRunning, useOperation } from '../../../live/operations.ts';
import { engineCalls, refreshQueries } from '../../../state/calls.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { cn } from '../../../ui/class-names.ts';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Paragraphs } from '../../../ui/prose.tsx';
import { formatTimestamp } from '../../../words/format.ts';
import { ListedBackups } from './restore-dialog.tsx';

/** Verifies a selected backup, rehearses a restore from the destination, or has the nodes take a new backup. */
export function VerifyBackupDialog({ cluster, onClose }: ClusterDialogProps) {
  const { clusterId, name, backups } = cluster;
  /** Counts the rehearsals that were asked for. 0: none is shown. */
  const [attempt, setAttempt] = useState(0);
  const [identity, setIdentity] = useState('');
  const test = useMutation(engineCalls.backups.test.mutationOptions());
  const operation = useOperation(test.data?.operationId ?? null);
  useWatchedOperation(operation?.state === 'succeeded' ? operation.operationId : '');
  const isTesting = test.isPending || (test.isSuccess && (operation === null || isOperationRunning(operation)));
  const isChoosing = test.isIdle && attempt === 0;
  const show = (next: number) => {
    test.reset();
    setAttempt(next);
  };
  const content = () => {
    if (isChoosing) return <FileCheck cluster={cluster} />;
    if (test.isError) return <FailureNote failure={test.error} />;
    if (!test.isIdle)
      return operation?.state === 'succeeded' ? (
        <p>{operation.outcome}</p>
      ) : (
        <StartedOperationView operation={operation} />
      );
    if (backups.loss.kind === 'everything' && backups.loss.cause === 'nothingSent')
      return <p>The destination has no backup of this data yet.</p>;
    const isEncrypted = backups.settings.recipients !== undefined;
    return (
      <>
        {isEncrypted && <AgeIdentityField value={identity} onChange={setIdentity} />}
        {(!isEncrypted || isCompleteAgeIdentity(identity)) && (
          <DestinationCheck key={attempt} {...{ clusterId, identity, attempt }} />
        )}
      </>
    );
  };
  return (
    <Dialog
      open
      onClose={onClose}
      size="lg"
      title={`Test the backups of ${name}`}
      buttons={[
        !isChoosing && { label: 'Back', isAside: true, disabled: isTesting, onClick: () => show(0) },
        { label: 'Close', onClick: onClose },
        backups.settings.store !== undefined && {
          label: attempt === 0 ? 'Rehearse a restore' : 'Rehearse again',
          title: 'Downloads the latest backup and the writes archived after it, and restores them on this computer.',
          needsEngine: true,
          disabled: isTesting,
          onClick: () => show(attempt + 1),
        },
        takesBackups(backups) && {
          label: 'Test with a new backup',
          title: 'A node takes a backup now and sends it to the destination, and the other nodes read it.',
          variant: 'primary',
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
export function BackupDetailsDialog({ cluster, file, onClose }: ClusterDialogProps & { file: string }) {
  const folder = useFolderBrowser();
  const frame = { title: 'Backup', description: <span className="[overflow-wrap:anywhere]">{file}</span>, onClose };
  if (isLocalPath(file))
    return (
      <Dialog open {...frame}>
        <FileCheck file={file} />
      </Dialog>
    );
  const savedAs = cluster.backups.settings.recipients && !file.endsWith('.age') ? `${file}.age` : file;
  return (
    <ChangeDialog
      {...frame}
      verb="Save in this directory"
      terms={{ closeLabel: 'Close' }}
      order={folder.shown?.folder ?? null}
      run={(at) => engineCalls.backups.save.call({ from: file, to: joinLocalPath(at, savedAs) })}
      result={{
        render: ({ path, isEncrypted }) => (
          <p className="[overflow-wrap:anywhere]">
            Saved to {path}
            {isEncrypted && ', encrypted'}.
          </p>
        ),
      }}
    >
      <FileCheck file={file} />
      <FolderBrowser folder={folder} />
    </ChangeDialog>
  );
}

/** Verifies `file`. With `cluster`, the operator selects one of its backups or any other file. */
function FileCheck({ file, cluster }: { file?: string; cluster?: ClusterView }) {
  const source = useBackupSource(file);
  const verified = useVerifiedBackup(source.path);
  const decrypted = source.opened.data?.path;
  useEffect(() => {
    if (decrypted === undefined) return undefined;
    // If this fails, the engine deletes its copy later.
    return () => void engineCalls.backups.close.call({ path: decrypted }).catch(() => undefined);
  }, [decrypted]);
  return (
    <div className="grid gap-3">
      {cluster && <p className="text-dim">{source.picked?.from ?? 'Select a backup to verify it.'}</p>}
      <BackupSourceProgress source={source} failure={verified.error} />
      <VerifiedBackupView verified={verified} />
      {cluster && <ListedBackups cluster={cluster} onPick={(from) => source.pick({ from })} />}
      {cluster && <BackupSourcePicker source={source} />}
    </div>
  );
}

/** Unmounting this component stops the rehearsal. */
function DestinationCheck({ clusterId, identity, attempt }: { clusterId: string; identity: string; attempt: number }) {
  const [progress, setProgress] = useState('starting');
  const { data, error, isFetching } = useQuery({
    queryKey: ['rehearsal', clusterId, identity, attempt],
    queryFn: ({ signal }) => {
      const events = engineCalls.restores.rehearse.call({ cluster: clusterId, identity }, { signal });
      return awaitReplayResult(events, ({ text }) => setProgress(text)).finally(() =>
        refreshQueries(engineCalls.restores.lastRehearsals),
      );
    },
  });
  if (isFetching) return <BusyIndicator>Rehearsing a restore on this computer: {progress}…</BusyIndicator>;
  return error === null && data ? <Result rehearsal={data} /> : <FailureNote failure={error} />;
}

function Result({ rehearsal }: { rehearsal: RestoreRehearsal }) {
  const { problems, notes } = rehearsal;
  const [verdict, ...facts] = describeRehearsal(rehearsal, formatTimestamp);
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
      <Paragraphs texts={[...facts, ...notes]} className="text-dim" />
    </div>
  );
}

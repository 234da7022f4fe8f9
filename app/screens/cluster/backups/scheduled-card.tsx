/** The backups that a cluster's nodes take by themselves. */
import { useState } from 'react';
import { backupStoreSchema, locationOf } from '../../../../cluster-node/shared/contract/services/backups.ts';
import { pathIn } from '../../../../electron/contract/local-paths.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import {
  describeCopies,
  describeInEffect,
  describeSchedule,
  KEEP_FORMS,
  readKeep,
  showKeep,
  takesBackups,
} from '../../../../electron/contract/scheduled-backups.ts';
import { FolderView, useFolder } from '../../../actions/backup/folder-view.tsx';
import { RecipientsField, recipientsIn } from '../../../actions/backup/recipients-field.tsx';
import { loginOf, NO_LOGIN, S3Fields, type TypedLogin } from '../../../actions/backup/s3-fields.tsx';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { openClusterDialog } from '../../../actions/requests.ts';
import { NotApplied } from '../../../actions/rollout/apply.tsx';
import { stepsPreview } from '../../../actions/steps-preview.tsx';
import { calls } from '../../../state/calls.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { TextField } from '../../../ui/field.tsx';
import { Table } from '../../../ui/table.tsx';
import { backupColumns } from './backup-columns.tsx';
import { RestoreFileDialog } from './restore-dialog.tsx';
import { useScheduled } from './use-backups.ts';
import { VerifyDialog } from './verify-dialog.tsx';

type Open = { dialog: 'store' | 'test' } | { dialog: 'verify' | 'restore' | 'save'; name: string };

export function ScheduledCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, backups = { settings: {} } } = cluster;
  const { notApplied } = backups;
  const isOn = takesBackups(backups);
  const { data: found, error } = useScheduled(cluster);
  const [open, setOpen] = useState<Open | null>(null);
  const onClose = () => setOpen(null);
  const opener = (label: string, wanted: Open, size?: 'sm') => (
    <Button needsEngine {...(size && { size })} onClick={() => setOpen(wanted)}>
      {label}
    </Button>
  );
  return (
    <Card
      title="Scheduled backups"
      aside="taken by the nodes, even when no console is running"
      testId="scheduled-backups"
    >
      <div className="flex items-center gap-2">
        <p className="min-w-0 flex-1 text-dim [overflow-wrap:anywhere]">
          {isOn ? `In effect: ${describeInEffect(backups)}.` : 'Scheduled backups are off.'}
          {isOn && found?.backups.length === 0 && found.unknown.length === 0 && ' No backup has been found yet.'}
        </p>
        <Button
          needsEngine
          look={isOn ? 'plain' : 'primary'}
          onClick={() => openClusterDialog('backupSchedule', clusterId)}
        >
          {isOn ? 'Schedule…' : 'Turn on…'}
        </Button>
        {opener('Destination and encryption…', { dialog: 'store' })}
        {isOn && opener('Test…', { dialog: 'test' })}
      </div>
      {notApplied && <NotApplied clusterId={clusterId} what={describeSchedule(notApplied)} />}
      {cluster.backups?.warning && <p className="mt-2 text-warn [overflow-wrap:anywhere]">{cluster.backups.warning}</p>}
      <FailureNote failure={error} />
      {found === undefined && error === null && <Busy>Querying the hosts…</Busy>}
      {found !== undefined && found.backups.length > 0 && (
        <div className="mt-2 max-h-96 overflow-y-auto">
          <Table
            className="whitespace-nowrap"
            rows={found.backups}
            columns={{ ...backupColumns, copies: (one) => describeCopies(one) }}
            classes={{ copies: 'w-full whitespace-normal text-dim' }}
            keyOf={(one) => one.name}
            renderActions={({ name }) => (
              <>
                {opener('Verify…', { dialog: 'verify', name }, 'sm')}
                {opener('Save…', { dialog: 'save', name }, 'sm')}
                {opener('Restore…', { dialog: 'restore', name }, 'sm')}
              </>
            )}
          />
        </div>
      )}
      {found?.unknown.map(({ place, reason }) => (
        <p key={place} className="mt-1 text-xs text-unknown [overflow-wrap:anywhere]">
          Could not check {place}: {reason}.
        </p>
      ))}
      {open?.dialog === 'store' && <StoreDialog cluster={cluster} onClose={onClose} />}
      {open?.dialog === 'verify' && <VerifyDialog file={open.name} onClose={onClose} />}
      {open?.dialog === 'save' && <SaveDialog name={open.name} onClose={onClose} />}
      {open?.dialog === 'restore' && <RestoreFileDialog cluster={cluster} file={open.name} onClose={onClose} />}
      {open?.dialog === 'test' && (
        <ChangeDialog
          onClose={onClose}
          title={`Test the backups of ${cluster.name}`}
          verb="Test"
          order={{ clusterId }}
          run={(order) => calls.backups.test.call(order)}
        >
          <p>
            One node takes a backup now, sends it to the backup destination if one is set, and reads it back. Then the
            other nodes check that they can read the destination too.
          </p>
        </ChangeDialog>
      )}
    </Card>
  );
}

/** Copies a scheduled backup to this computer, under its name. */
function SaveDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const folder = useFolder();
  return (
    <ChangeDialog
      onClose={onClose}
      title="Save a backup"
      description={name}
      verb="Save in this directory"
      order={folder.shown?.folder ?? null}
      run={(at) => calls.backups.save.call({ from: name, to: pathIn(at, name) })}
      renderResult={({ path }) => <p className="[overflow-wrap:anywhere]">Saved to {path}.</p>}
    >
      <FolderView folder={folder} />
    </ChangeDialog>
  );
}

/** Sets what is kept of scheduled backups, who can read them, and where they are sent. */
function StoreDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
  const { keep: keptBefore, recipients: keysBefore = [], store: before } = cluster.backups?.settings ?? {};
  const [ages, setAges] = useState(showKeep(keptBefore));
  const [keys, setKeys] = useState(keysBefore.join(' '));
  const [place, setPlace] = useState(before ? locationOf(before) : '');
  const [typed, setTyped] = useState<TypedLogin>(
    before?.kind === 's3' ? { ...NO_LOGIN, ...before, ca: before.ca ?? '' } : NO_LOGIN,
  );
  const [keep, recipients] = [readKeep(ages), recipientsIn(keys)];
  const location = place.trim().replace(/\/+$/, '');
  const isS3 = /^https?:/.test(location);
  const { secretKey, sessionToken, ...login } = loginOf(typed);
  const store =
    location === ''
      ? null
      : backupStoreSchema.safeParse(
          isS3 ? { kind: 's3', url: location, ...login } : { kind: 'folder', path: location },
        );
  return (
    <ChangeDialog
      onClose={onClose}
      size="lg"
      title={`Scheduled backups of ${cluster.name}`}
      description="These settings take effect without restarting the nodes. After saving, test the backups."
      verb="Save"
      mayRun={keep !== null && recipients !== null && store?.success !== false}
      asksWhy
      order={{
        kind: 'backupSettings' as const,
        clusterId: cluster.clusterId,
        keep,
        recipients: recipients?.length ? recipients : null,
        store: store?.data ?? null,
        ...(isS3 && secretKey !== '' && { secretKey }),
        ...(isS3 && sessionToken && { sessionToken }),
      }}
      preview={stepsPreview}
      run={(order, { why }) => calls.backups.configure.call({ ...order, why })}
    >
      <TextField
        label="Keep"
        hint="For example, 24h,7d,4w keeps 24 hourly, 7 daily and 4 weekly backups. The three newest backups are also kept."
        problem={keep === null ? `enter ${KEEP_FORMS}` : null}
        value={ages}
        onChange={(event) => setAges(event.target.value)}
      />
      <RecipientsField value={keys} onChange={setKeys} />
      <TextField
        label="Backup destination"
        placeholder="none: on the hosts only"
        hint="For S3, enter https://HOST[:PORT]/BUCKET[/PREFIX] or https://BUCKET.HOST[/PREFIX]. For a network share such as NFS, enter a directory that every host mounts."
        problem={store?.error?.issues[0]?.message}
        value={place}
        onChange={(event) => setPlace(event.target.value)}
      />
      {isS3 && (
        <S3Fields
          isForUploads
          typed={typed}
          onChange={setTyped}
          {...(before?.kind === 's3' && { secretHint: 'Leave empty to keep the current secret key.' })}
        />
      )}
    </ChangeDialog>
  );
}

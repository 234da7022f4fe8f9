/** Selects a restore point: a backup destination, one of its restorable periods, and a time or a revision. */
import { History } from 'lucide-react';
import { formatBackupDestination } from '../../../cluster-node/shared/contract/services/backups.ts';
import { firstRestorableUnixMs } from '../../../cluster-node/shared/contract/services/periods.ts';
import { describeRestoreCaveats, type ScheduledBackups } from '../../../electron/contract/model/scheduled-backups.ts';
import { engineNow } from '../../state/clock.ts';
import { failureOf } from '../../state/failure.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { FailureNote } from '../../ui/failure-note.tsx';
import { SelectField, TextField } from '../../ui/field.tsx';
import { Form } from '../../ui/form.tsx';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { formatClock, formatCount, formatDate, formatTimestamp } from '../../words/format.ts';
import { INCOMPLETE_FORM } from '../../words/obstacles.ts';
import { FolderBrowserRow } from './folder-view.tsx';
import { AgeIdentityField, BackupLocationFields, UncheckedPlaces } from './place-fields.tsx';
import { type RestorePointSource, OTHER_BACKUP_LOCATION_ID, parseRestoreTarget } from './use-restore-point.ts';

export type RestoreKind = 'backup' | 'pointInTime';

export function RestoreKindSwitch({ value, onChange }: { value: RestoreKind; onChange: (kind: RestoreKind) => void }) {
  const options = [
    { value: 'backup', label: 'A backup' },
    { value: 'pointInTime', label: 'A point in time' },
  ] as const;
  return <SegmentedControl label="What to restore" {...{ value, onChange, options }} />;
}

export function RestorePointPicker({ source }: { source: RestorePointSource }) {
  const { form, owners, place, own, found, replay, progress } = source;
  const { ownerId } = form.values;
  const stores = owners.flatMap(({ clusterId: value, name, backups }) =>
    backups?.settings.store ? { value, label: `${name}: ${formatBackupDestination(backups.settings.store)}` } : [],
  );
  if (source.replayed) return <SelectedRestorePoint source={source} />;
  if (replay.isFetching)
    return (
      <div className="grid gap-2 py-4">
        <div className="flex items-center gap-3">
          <BusyIndicator className="flex-1">
            Nothing has been changed yet: {progress?.text ?? 'starting'}…
          </BusyIndicator>
          <Button size="sm" onClick={source.reset}>
            Stop
          </Button>
        </div>
        <progress
          aria-label="Replay"
          className={cn('h-2 w-full accent-accent', !progress?.fraction && 'invisible')}
          value={progress?.fraction ?? 0}
        />
      </div>
    );
  return (
    <>
      {stores.length > 0 && (
        <SelectField
          label="Backup destination"
          {...form.field('ownerId')}
          options={[...stores, { value: OTHER_BACKUP_LOCATION_ID, label: 'Another location…' }]}
        />
      )}
      {ownerId === OTHER_BACKUP_LOCATION_ID && <BackupLocationFields place={place} verb="List periods" />}
      {own.isLoading && <BusyIndicator>Reading the backup destination…</BusyIndicator>}
      <FailureNote failure={own.error} />
      {found !== undefined && <Periods found={found} source={source} />}
      {(found !== undefined || ownerId !== OTHER_BACKUP_LOCATION_ID) && <TargetForm source={source} />}
      <Refusal source={source} />
    </>
  );
}

/** Clicking a period selects its cluster, and its end as the restore point. */
function Periods({ found, source }: { found: ScheduledBackups; source: RestorePointSource }) {
  const { periods, backups, unknown } = found;
  const hasSeveral = new Set(periods.map(({ clusterId }) => clusterId)).size > 1;
  const nameOf = (id: string) => backups.find(({ clusterId }) => clusterId === id)?.clusterName ?? '';
  return (
    <div>
      <p className="mb-1 text-xs font-medium text-dim">
        Periods that can be restored{hasSeveral && '; select the cluster'}
      </p>
      <ul className="max-h-40 overflow-y-auto rounded-lg border border-line bg-bg" aria-label="Periods">
        {periods.toReversed().map(({ clusterId, generationId, from, to, isDiscarded, isUnverified }) => (
          <FolderBrowserRow
            key={`${generationId} ${from.revision} ${from.atUnixMs} ${to.atUnixMs}`}
            icon={History}
            isPicked={hasSeveral && clusterId === source.cluster}
            onClick={() => {
              source.form.set({ pickedId: clusterId });
              // Select a discarded history by time, because the current history may have a revision with the same number.
              if (isDiscarded) source.form.set({ kind: 'time', text: new Date(to.atUnixMs).toISOString() });
              else source.form.set({ kind: 'revision', text: String(to.revision) });
            }}
            aside={`${hasSeveral ? `${nameOf(clusterId)} (${clusterId}) · ` : ''}revisions ${formatCount(from.revision)} to ${formatCount(to.revision)}${describeRestoreCaveats({ isDiscarded, isUnverified })}`}
          >
            {formatTimestamp(firstRestorableUnixMs(from))} to{' '}
            {formatDate(from.atUnixMs) === formatDate(to.atUnixMs)
              ? formatClock(to.atUnixMs)
              : formatTimestamp(to.atUnixMs)}
          </FolderBrowserRow>
        ))}
        {periods.length === 0 && (
          <li className="px-3 py-1.5 text-faint">
            No periods can be restored. You can restore only to a time when “Record changes” was on in the cluster's
            settings.
          </li>
        )}
      </ul>
      <UncheckedPlaces unknown={unknown} />
    </div>
  );
}

function TargetForm({ source }: { source: RestorePointSource }) {
  const { form, found, cluster, replay } = source;
  const { kind, text } = form.values;
  const read = parseRestoreTarget(form.values, engineNow());
  const target = typeof read === 'string' ? null : read;
  const needsKey =
    found?.backups.some((one) => one.isEncrypted && one.clusterId === (cluster ?? one.clusterId)) ||
    (replay.error !== null && failureOf(replay.error).kind === 'identityNeeded');
  const timeHint =
    target?.kind === 'time'
      ? `That is ${formatTimestamp(target.atUnixMs)}.`
      : 'For example, 14:02:30, yesterday 23:00 or 10m';
  return (
    <Form
      className="grid gap-3"
      onSubmit={() => {
        if (target !== null) source.begin(target, kind === 'revision' ? undefined : kind === 'time' ? text : kind);
      }}
    >
      <SegmentedControl
        label="How to specify the point in time"
        value={kind}
        onChange={(next) => form.set({ kind: next, text: '' })}
        options={[
          { value: 'time', label: 'By time' },
          { value: 'revision', label: 'By revision' },
          { value: 'latest', label: 'Latest' },
        ]}
      />
      {kind !== 'latest' && (
        <TextField
          label={kind === 'time' ? 'Time' : 'Revision'}
          className="max-w-md"
          hint={
            kind === 'time' ? timeHint : 'The last revision to keep. To revert a change, enter the revision before it.'
          }
          {...form.field('text')}
          problem={typeof read === 'string' ? read : null}
        />
      )}
      {needsKey && <AgeIdentityField {...form.choice('identity')} />}
      <Button
        needsEngine
        type="submit"
        variant="primary"
        className="justify-self-start"
        obstacle={target === null && INCOMPLETE_FORM}
        data-testid="moment-replay"
      >
        Show this point in time
      </Button>
    </Form>
  );
}

/** Scrolls the element into view. With the S3 fields, the form alone fills the dialog. */
function scrollTo(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' });
}

function Refusal({ source }: { source: RestorePointSource }) {
  const { error } = source.replay;
  if (error === null) return null;
  const revisions = (failureOf(error).remedies ?? []).flatMap(({ revision }) => revision ?? []);
  const take = (revision: number) => {
    source.form.set({ kind: 'revision', text: String(revision) });
    source.begin({ kind: 'revision', revision });
  };
  return (
    <div ref={scrollTo} className="grid gap-3">
      <FailureNote failure={error} />
      {revisions.length > 0 && (
        <div className="flex gap-2">
          {revisions.map((revision) => (
            <Button key={revision} needsEngine size="sm" onClick={() => take(revision)}>
              Show revision {formatCount(revision)}
            </Button>
          ))}
        </div>
      )}
    </div>
  );
}

/** Replaces the picker once the log has been replayed to the restore point. */
function SelectedRestorePoint({ source: { replayed, reset } }: { source: RestorePointSource }) {
  if (replayed === null) return null;
  const { manifest, name } = replayed;
  return (
    <p className="flex items-center gap-3">
      <span className="min-w-0 flex-1 font-medium" data-testid="moment-chosen">
        {manifest === null
          ? name
          : `${manifest.clusterName} at ${formatTimestamp(manifest.createdAtUnixMs)}, revision ${formatCount(manifest.revision)}`}
      </span>
      <Button size="sm" onClick={reset}>
        Select another point in time
      </Button>
    </p>
  );
}

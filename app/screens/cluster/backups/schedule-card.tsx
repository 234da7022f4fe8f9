/** The backups that a cluster's nodes take by themselves. */
import { useState } from 'react';
import {
  backupDestinationSchema,
  formatBackupDestination,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import {
  describeActiveBackupSchedule,
  describeBackupSchedule,
  formatRetention,
  parseRetention,
  RETENTION_FORMATS,
  takesBackups,
} from '../../../../electron/contract/model/scheduled-backups.ts';
import { parseSetting, settingTexts } from '../../../../electron/contract/model/settings.ts';
import { parseAgeRecipients, AgeRecipientsField } from '../../../dialogs/backup/recipients-field.tsx';
import {
  EMPTY_S3_LOGIN,
  isS3Location,
  S3Fields,
  type S3LoginForm,
  s3LoginFromForm,
} from '../../../dialogs/backup/s3-fields.tsx';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { ClusterDialogButton } from '../../../dialogs/cluster-dialog-button.tsx';
import { formPreview, RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { type ClusterDialogProps, openClusterDialog } from '../../../dialogs/requests.ts';
import { PendingSettingsNotice } from '../../../dialogs/rollout/apply.tsx';
import { engineCalls } from '../../../state/calls.ts';
import { Card } from '../../../ui/card.tsx';
import { TextField } from '../../../ui/field.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { NOTHING_TO_CHANGE } from '../../../words/obstacles.ts';

export function BackupScheduleCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, backups } = cluster;
  const isOn = takesBackups(backups);
  const buttons = (
    <span className="flex gap-1.5">
      {isOn && (
        <ClusterDialogButton dialog="backupNow" clusterId={clusterId}>
          Back up now…
        </ClusterDialogButton>
      )}
      <ClusterDialogButton
        dialog="backupSchedule"
        clusterId={clusterId}
        variant={isOn ? 'plain' : 'primary'}
        data-testid="backup-schedule"
      >
        {isOn ? 'Change…' : 'Turn on…'}
      </ClusterDialogButton>
      {!isOn && (
        <ClusterDialogButton dialog="backupRetention" clusterId={clusterId}>
          Retention…
        </ClusterDialogButton>
      )}
      <ClusterDialogButton dialog="backupDestination" clusterId={clusterId}>
        Destination…
      </ClusterDialogButton>
    </span>
  );
  return (
    <Card title="Schedule" aside={buttons} testId="scheduled-backups">
      <p className="[overflow-wrap:anywhere] first-letter:uppercase">
        {isOn ? describeActiveBackupSchedule(backups) : 'off'}.
      </p>
      {backups.notApplied && (
        <PendingSettingsNotice clusterId={clusterId} what={describeBackupSchedule(backups.notApplied)} />
      )}
      {backups.warning && <p className="mt-2 text-warn [overflow-wrap:anywhere]">{backups.warning}</p>}
    </Card>
  );
}

/** Names no path on the console's computer, so an operator may use it. */
export function ScheduledBackupDialog({ cluster, onClose }: ClusterDialogProps) {
  const { store } = cluster.backups.settings;
  return (
    <ChangeDialog
      onClose={onClose}
      title={`Back up ${cluster.name} now`}
      description={`A node takes a backup, and ${store ? `sends it to ${formatBackupDestination(store)}` : 'keeps it on the hosts'}.`}
      verb="Back up"
      order={{ clusterId: cluster.clusterId }}
      run={(order) => engineCalls.backups.test.call(order)}
    />
  );
}

/** Retention takes effect at once. The interval is a setting of the nodes, so a plan applies it. */
export function BackupScheduleDialog({ cluster, onClose, turnsOn }: ClusterDialogProps & { turnsOn?: boolean }) {
  const { clusterId, heartbeatMs, electionTimeoutMs, settings = {}, backups } = cluster;
  const { label, forms, show } = settingTexts.backupEveryMs;
  const [before] = useState({ interval: show(settings), keep: formatRetention(backups.settings.keep) });
  const isOff = settings.backupEveryMs === undefined;
  const form = useForm(turnsOn && isOff ? { ...before, interval: '6h' } : before, (values, reject) => {
    const interval = parseSetting('backupEveryMs', values.interval);
    const keep = parseRetention(values.keep) ?? reject('keep', `enter ${RETENTION_FORMATS}`);
    return typeof interval === 'string' ? reject('interval', interval) : { interval, keep };
  });
  const changesInterval = form.values.interval !== before.interval;
  const changesKeep = form.values.keep !== before.keep;
  const showPlan = () => openClusterDialog('apply', clusterId);
  return (
    <RequestDialog
      onClose={onClose}
      title={`Backup schedule of ${cluster.name}`}
      description="The nodes take these backups even when no console is running."
      verb={isOff && changesInterval ? 'Turn on backups' : 'Save'}
      terms={{
        asksWhy: changesKeep,
        // A shorter retention deletes backups.
        runsOnEnter: !changesKeep,
        obstacle: !changesInterval && !changesKeep && NOTHING_TO_CHANGE,
      }}
      request={form.order && { kind: 'backupSettings', clusterId, keep: form.order.keep }}
      preview={changesKeep && formPreview}
      run={async (send, request) => {
        const settings = form.order?.interval;
        if (changesInterval)
          await engineCalls.clusters.configure.call({ clusterId, heartbeatMs, electionTimeoutMs, settings });
        return changesKeep ? send(request) : null;
      }}
      result={{
        onDone: (operation) => operation === null && showPlan(),
        buttons: () => [changesInterval && { label: 'Apply the interval…', variant: 'primary', onClick: showPlan }],
      }}
    >
      <TextField label={label} hint={forms} {...form.field('interval')} />
      <TextField
        label="Keep"
        hint="24h,7d,4w keeps 24 hourly, 7 daily and 4 weekly backups, and the three newest."
        {...form.field('keep')}
      />
    </RequestDialog>
  );
}

/** Sets where scheduled backups are sent, and who can read them. */
export function BackupDestinationDialog({ cluster, onClose }: ClusterDialogProps) {
  const { recipients: keys = [], store: before } = cluster.backups.settings;
  const savedLogin: S3LoginForm =
    before?.kind === 's3' ? { ...EMPTY_S3_LOGIN, ...before, ca: before.ca ?? '' } : EMPTY_S3_LOGIN;
  const form = useForm(
    { ...savedLogin, keys: keys.join(' '), place: before ? formatBackupDestination(before) : '' },
    (values, reject) => {
      const recipients = parseAgeRecipients(values.keys);
      const location = values.place.replace(/\/+$/, '');
      const isS3 = isS3Location(location);
      const { secretKey, sessionToken, ...login } = s3LoginFromForm(values);
      const store = backupDestinationSchema.safeParse(
        isS3 ? { kind: 's3', url: location, ...login } : { kind: 'folder', path: location },
      );
      if (location !== '') reject('place', store.error?.issues[0]?.message);
      return (
        recipients && {
          recipients: recipients.length > 0 ? recipients : null,
          store: store.data ?? null,
          ...(isS3 && secretKey !== '' && { secretKey }),
          ...(isS3 && sessionToken && { sessionToken }),
        }
      );
    },
  );
  return (
    <RequestDialog
      onClose={onClose}
      size="lg"
      title={`Backup destination of ${cluster.name}`}
      description="The nodes do not restart. After saving, test the backups."
      verb="Save"
      request={form.order && { kind: 'backupSettings', clusterId: cluster.clusterId, ...form.order }}
      preview={formPreview}
    >
      <TextField
        label="Backup destination"
        placeholder="none: on the hosts only"
        hint="For S3, enter https://HOST[:PORT]/BUCKET[/PREFIX] or https://BUCKET.HOST[/PREFIX]. For a network share such as NFS, enter a directory that every host mounts."
        {...form.field('place')}
      />
      {isS3Location(form.values.place) && (
        <S3Fields
          isForUploads
          form={form}
          {...(before?.kind === 's3' && { secretHint: 'Leave empty to keep the current secret key.' })}
        />
      )}
      <AgeRecipientsField {...form.field('keys')} />
    </RequestDialog>
  );
}

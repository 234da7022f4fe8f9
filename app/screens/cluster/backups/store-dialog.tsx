/** Sets what is kept of scheduled backups, who can read them, and where they are sent. */
import { useState } from 'react';
import { backupStoreSchema, locationOf } from '../../../../cluster-node/contract/backups.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { KEEP_FORMS, readKeep, showKeep } from '../../../../electron/contract/scheduled-backups.ts';
import { RecipientsField, recipientsIn } from '../../../actions/backup/recipients-field.tsx';
import { loginOf, NO_LOGIN, S3Fields, type TypedLogin } from '../../../actions/backup/s3-fields.tsx';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { calls } from '../../../state/calls.ts';
import { TextField } from '../../../ui/field.tsx';

export function StoreDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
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
      description="The running nodes take this over without a restart. Test the backups afterwards."
      verb="Save"
      mayRun={keep !== null && recipients !== null && store?.success !== false}
      asksWhy
      order={{
        clusterId: cluster.clusterId,
        keep,
        recipients: recipients?.length ? recipients : null,
        store: store?.data ?? null,
        ...(isS3 && secretKey !== '' && { secretKey }),
        ...(isS3 && sessionToken && { sessionToken }),
      }}
      run={(order, { why }) => calls.backups.configure.call({ ...order, why })}
    >
      <TextField
        label="Keep"
        hint={`The newest three, and one for each of so many ${KEEP_FORMS}.`}
        problem={keep === null ? `give ${KEEP_FORMS}` : null}
        value={ages}
        onChange={(event) => setAges(event.target.value)}
      />
      <RecipientsField value={keys} onChange={setKeys} />
      <TextField
        label="Store"
        placeholder="none: on the hosts only"
        hint="https://HOST[:PORT]/BUCKET[/PREFIX] or https://BUCKET.HOST[/PREFIX] for S3, or a folder that exists on every host, such as an NFS mount."
        problem={store?.error?.issues[0]?.message}
        value={place}
        onChange={(event) => setPlace(event.target.value)}
      />
      {isS3 && (
        <S3Fields
          typed={typed}
          onChange={setTyped}
          {...(before?.kind === 's3' && { secretHint: 'Empty: as before.' })}
        />
      )}
    </ChangeDialog>
  );
}

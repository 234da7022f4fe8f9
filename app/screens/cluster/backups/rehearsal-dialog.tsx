import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { describeRehearsal, type Rehearsal } from '../../../../electron/contract/rehearsal.ts';
import { replayedIn } from '../../../../electron/contract/restore.ts';
import { IdentityField } from '../../../actions/backup/place-fields.tsx';
import { calls, refresh } from '../../../state/calls.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { formatMoment } from '../../../words/format.ts';

/** Starts at once unless it needs a secret key. Closing it stops the rehearsal. */
export function RehearsalDialog({ cluster, onClose }: { cluster: ClusterView; onClose: () => void }) {
  const { clusterId, name, backups } = cluster;
  const isEncrypted = backups?.settings.recipients !== undefined;
  const [identity, setIdentity] = useState('');
  const [progress, setProgress] = useState('starting');
  const { data, error, isFetching, refetch } = useQuery({
    queryKey: ['rehearsal', clusterId],
    enabled: !isEncrypted,
    queryFn: ({ signal }) => {
      const events = calls.restores.rehearse.call({ cluster: clusterId, identity }, { signal });
      return replayedIn(events, ({ text }) => setProgress(text)).finally(() => refresh(calls.restores.lastRehearsals));
    },
  });
  return (
    <Dialog
      open
      onClose={onClose}
      title={`Rehearse a restore of ${name}`}
      description="Downloads the latest backup and any writes archived after it, restores them on this computer as a test, and verifies the checksums. The downloaded data is then deleted."
      buttons={[
        { label: isFetching ? 'Cancel' : 'Close', onClick: onClose },
        {
          label: 'Rehearse',
          look: 'primary',
          needsEngine: true,
          disabled: isFetching || (isEncrypted && identity === ''),
          onClick: () => void refetch(),
        },
      ]}
    >
      <div className="grid gap-3">
        {isEncrypted && <IdentityField value={identity} onChange={setIdentity} />}
        {isFetching ? <Busy>Rehearsing: {progress}…</Busy> : <FailureNote failure={error} />}
        {!isFetching && error === null && data && <Result rehearsal={data} />}
      </div>
    </Dialog>
  );
}

function Result({ rehearsal }: { rehearsal: Rehearsal }) {
  const { problems, notes } = rehearsal;
  const [verdict, ...facts] = describeRehearsal(rehearsal, formatMoment);
  return (
    <div className="grid gap-1.5 [overflow-wrap:anywhere]" data-testid="rehearsal-result">
      <p className={problems.length === 0 ? 'font-medium' : 'font-medium text-bad'}>{verdict}</p>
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

/** When a restore from the backup destination was last rehearsed, and the dialog that rehearses one. */
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import type { LastRehearsals } from '../../../../electron/contract/rehearsal.ts';
import { calls, perOccasion } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { formatCount, formatMoment, plural } from '../../../words/format.ts';
import { RehearsalDialog } from './rehearsal-dialog.tsx';

/** A command may rehearse while the page is open. */
const REFRESH_MS = 30_000;

export function RehearsalCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, backups, generationNumber } = cluster;
  const [isOpen, setOpen] = useState(false);
  const options = calls.restores.lastRehearsals.queryOptions({ input: { clusterId }, refetchInterval: REFRESH_MS });
  const { data: last, error } = useQuery(perOccasion(JSON.stringify([backups?.settings, generationNumber]), options));
  if (backups?.settings.store === undefined) return null;
  return (
    <Card title="Restore rehearsal" aside="a test restore on this computer; no host is changed" testId="rehearsal">
      <div className="flex items-center gap-2">
        <div className="grid min-w-0 flex-1 gap-1 [overflow-wrap:anywhere]">{last && <Last {...last} />}</div>
        <Button needsEngine data-testid="rehearsal-open" onClick={() => setOpen(true)}>
          Rehearse a restore…
        </Button>
      </div>
      <FailureNote failure={error} />
      {isOpen && <RehearsalDialog cluster={cluster} onClose={() => setOpen(false)} />}
    </Card>
  );
}

function Last({ succeeded, failed, isOutdated }: LastRehearsals) {
  return (
    <>
      {failed && (
        <p className="text-warn">
          Failed on {formatMoment(failed.atUnixMs)}: {failed.message}
        </p>
      )}
      {isOutdated && (
        <p className="text-warn">
          Rehearse again. Since the last successful rehearsal, the cluster has been restored or recovered, or its backup
          destination or encryption keys have changed.
        </p>
      )}
      {succeeded === null && <p className="text-dim">This console has no record of a successful test restore.</p>}
      {succeeded && !isOutdated && (
        <p className="text-dim">
          Last succeeded on <b className="font-medium text-text">{formatMoment(succeeded.startedAtUnixMs)}</b>: revision{' '}
          {formatCount(succeeded.revision)}, {plural(succeeded.keys, 'key')}.
        </p>
      )}
    </>
  );
}

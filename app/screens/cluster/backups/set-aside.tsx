/** The data that restores and recoveries have set aside on the hosts: go back to it, or delete it. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { formatBytes, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { isOperationRunning, useOperations } from '../../../live/operations.ts';
import { engineCalls, refetchOnChange } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { ValueActionRow } from '../../../ui/value-action-row.tsx';
import { formatDateTime } from '../../../words/format.ts';
import { BackupDialog } from './backup-dialog.tsx';
import { UndoRestoreDialog } from './restore-dialog.tsx';

export function SetAsideDataList({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const [open, setOpen] = useState<number | 'delete' | 'save' | null>(null);
  const ended = useOperations().filter((one) => one.clusterId === clusterId && !isOperationRunning(one));
  const occasion = String(Math.max(0, ...ended.map(({ endedAtUnixMs }) => endedAtUnixMs ?? 0)));
  const { data: found = null, error: failure } = useQuery(
    refetchOnChange(
      occasion,
      engineCalls.restores.setAside.queryOptions({ input: { clusterId }, placeholderData: keepPreviousData }),
    ),
  );
  const generations = found?.generations ?? [];
  const numbers = generations.map(({ generation }) => generation);
  const onClose = () => setOpen(null);
  return (
    <div data-testid="set-aside">
      <FailureNote failure={failure} />
      {generations.length > 0 && (
        <div className="mt-3 flex items-center gap-1.5 border-t border-line pt-2">
          <h3 className="mr-auto font-semibold">Data set aside by a restore or recovery</h3>
          <Button needs="backups.take" size="sm" data-testid="set-aside-save" onClick={() => setOpen('save')}>
            Save…
          </Button>
          <Button
            needs="setAsideDelete"
            size="sm"
            variant="danger"
            data-testid="set-aside-delete"
            onClick={() => setOpen('delete')}
          >
            Delete…
          </Button>
        </div>
      )}
      <ul>
        {generations.map(({ generation, untilUnixMs, hasServed, copies }) => (
          <ValueActionRow
            key={generation}
            title={`Generation ${generation}${untilUnixMs === null ? '' : `, until ${formatDateTime(untilUnixMs)}`}`}
            needs="clusterRestore"
            writes="data"
            verb="Roll back"
            said={`${hasServed ? '' : 'This data comes from a restore that did not finish. '}${formatList(copies.map(({ host, bytes, isFormer }) => `${formatBytes(bytes)} on ${host}${isFormer ? ' (a former member)' : ''}`))}.`}
            testId={`go-back-${generation}`}
            onClick={() => setOpen(generation)}
          />
        ))}
      </ul>
      {found !== null && found.unknownOn.length > 0 && (
        <p className="text-xs text-unknown">
          Could not check {formatList(found.unknownOn)} for set-aside data: no response.
        </p>
      )}
      {typeof open === 'number' && <UndoRestoreDialog cluster={cluster} generation={open} onClose={onClose} />}
      {open === 'save' && <BackupDialog cluster={cluster} generations={numbers} onClose={onClose} />}
      {open === 'delete' && <DeleteDialog cluster={cluster} generations={numbers} onClose={onClose} />}
    </div>
  );
}

function DeleteDialog(props: { cluster: ClusterView; generations: number[]; onClose: () => void }) {
  const { clusterId, name } = props.cluster;
  // The generations that were listed when the dialog opened.
  const [generations] = useState(props.generations);
  return (
    <RequestDialog
      onClose={props.onClose}
      title={`Delete the data that was set aside in ${name}`}
      description="The current data is kept, and the cluster keeps running. You cannot roll back to the deleted data. Data on former members is not deleted."
      verb="Delete"
      variant="dangerSolid"
      request={{ kind: 'setAsideDelete', clusterId, generations }}
    />
  );
}

/** The data that restores and recoveries have set aside on the hosts: go back to it, or delete it. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { formatBytes, listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { stepsPreview } from '../../../actions/steps-preview.tsx';
import { isRunning, useOperations } from '../../../live/operations.ts';
import { calls, perOccasion } from '../../../state/calls.ts';
import { Busy } from '../../../ui/busy.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { formatDateTime } from '../../../words/format.ts';
import { BackupDialog } from './backup-dialog.tsx';
import { GoBackDialog } from './restore-dialog.tsx';

export function SetAsideCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const [open, setOpen] = useState<number | 'delete' | 'save' | null>(null);
  const ended = useOperations().filter((one) => one.clusterId === clusterId && !isRunning(one));
  const occasion = String(Math.max(0, ...ended.map(({ endedAtUnixMs }) => endedAtUnixMs ?? 0)));
  const { data: found = null, error: failure } = useQuery(
    perOccasion(
      occasion,
      calls.restores.setAside.queryOptions({ input: { clusterId }, placeholderData: keepPreviousData }),
    ),
  );
  const generations = found?.generations ?? [];
  const onClose = () => setOpen(null);
  return (
    <Card title="Data set aside" aside="data from before a restore or recovery, kept on the hosts" testId="set-aside">
      <FailureNote failure={failure} />
      {found === null && failure === null && <Busy>Querying the hosts…</Busy>}
      {found?.generations.length === 0 && (
        <p className="py-2 text-dim">
          No data from before a restore or recovery was found. When you restore a backup into this cluster, the data
          that it replaces is kept and listed here.
        </p>
      )}
      <ul>
        {generations.map(({ generation, untilUnixMs, hasServed, copies }) => (
          <WorkRow
            key={generation}
            title={`Generation ${generation}${untilUnixMs === null ? '' : `, until ${formatDateTime(untilUnixMs)}`}`}
            verb="Roll back"
            said={`${hasServed ? '' : 'This data comes from a restore that did not finish. '}${listed(copies.map(({ host, bytes, isFormer }) => `${formatBytes(bytes)} on ${host}${isFormer ? ' (a former member)' : ''}`))}.`}
            testId={`go-back-${generation}`}
            onClick={() => setOpen(generation)}
          />
        ))}
        {generations.length > 0 && (
          <WorkRow
            title="Save as a backup"
            verb="Save"
            said="Saves the data from before a restore or recovery to a backup file on this computer. The cluster keeps running."
            testId="set-aside-save"
            onClick={() => setOpen('save')}
          />
        )}
        {generations.length > 0 && (
          <WorkRow
            title="Delete all set-aside data"
            verb="Delete"
            danger
            said="Frees disk space, but you can no longer roll back. Data on former members of the cluster is not deleted."
            testId="set-aside-delete"
            onClick={() => setOpen('delete')}
          />
        )}
      </ul>
      {found !== null && found.unknownOn.length > 0 && (
        <p className="text-xs text-unknown">Could not check {listed(found.unknownOn)}: no response.</p>
      )}
      {typeof open === 'number' && <GoBackDialog cluster={cluster} generation={open} onClose={onClose} />}
      {open === 'save' && (
        <BackupDialog
          cluster={cluster}
          generations={generations.map(({ generation }) => generation)}
          onClose={onClose}
        />
      )}
      {open === 'delete' && (
        <DeleteDialog
          cluster={cluster}
          generations={generations.map(({ generation }) => generation)}
          onClose={onClose}
        />
      )}
    </Card>
  );
}

function DeleteDialog(props: { cluster: ClusterView; generations: number[]; onClose: () => void }) {
  const { clusterId, name } = props.cluster;
  // Those that were listed when the dialog opened.
  const [generations] = useState(props.generations);
  return (
    <ChangeDialog
      onClose={props.onClose}
      title={`Delete the data that was set aside in ${name}`}
      description="The current data is kept, and the cluster keeps running. You cannot roll back to the deleted data."
      verb="Delete"
      look="dangerSolid"
      confirm={{ name, that: 'the data kept for rollback will be deleted' }}
      asksWhy
      order={{ kind: 'deleteSetAside' as const, clusterId, generations }}
      preview={stepsPreview}
      run={(order, { confirmName, why }) => calls.restores.deleteSetAside.call({ ...order, confirmName, why })}
    />
  );
}

/** Shows what the hosts store for all consoles: who is changing the cluster now, and the last change. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { hasHostMajorityAnswered, type ClusterRecordStatus } from '../../../../electron/contract/changes/adoption.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { AdoptClusterDialog } from '../../../dialogs/adopt/adopt-dialog.tsx';
import { isOperationRunning, useOperations } from '../../../live/operations.ts';
import { engineCalls, refetchOnChange } from '../../../state/calls.ts';
import { teamMember } from '../../../state/person.ts';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { formatDateTime } from '../../../words/format.ts';

/** Another console may start or finish a change at any time. */
const REFRESH_MS = 15_000;

export function ClusterRecordView({ cluster }: { cluster: ClusterView }) {
  const [adopting, setAdopting] = useState(false);
  const { clusterId } = cluster;
  const operations = useOperations().filter((each) => each.clusterId === clusterId);
  // Requested again whenever an operation starts or ends here.
  const occasion = operations.map((each) => `${each.operationId} ${isOperationRunning(each)}`).join();
  const {
    data: shared = null,
    error: failure,
    refetch,
  } = useQuery(
    refetchOnChange(
      occasion,
      engineCalls.clusters.shared.queryOptions({
        input: { clusterId },
        placeholderData: keepPreviousData,
        refetchInterval: REFRESH_MS,
        refetchIntervalInBackground: false,
      }),
    ),
  );
  return (
    <div className="grid justify-items-start gap-1.5 text-dim">
      <FailureNote failure={failure ?? shared?.behind ?? null} className="w-full" />
      {shared === null && failure === null && <p>Querying the hosts…</p>}
      {shared?.behind && (
        <Button needs="clusters.adopt" variant="primary" data-testid="take-over" onClick={() => setAdopting(true)}>
          Read and adopt the current record…
        </Button>
      )}
      {shared && failure === null && <LockLine shared={shared} />}
      {shared?.record && <RecordLine record={shared.record} />}
      <MessageList items={shared?.unreached ?? []} tone="warning" />
      {adopting && (
        <AdoptClusterDialog
          about={{ hostIds: cluster.nodes.map((node) => node.hostId), cluster: clusterId }}
          onClose={() => {
            setAdopting(false);
            void refetch();
          }}
        />
      )}
    </div>
  );
}

function LockLine({ shared }: { shared: ClusterRecordStatus }) {
  const { lock } = shared;
  if (lock === null || lock.state === 'expired')
    return hasHostMajorityAnswered(shared) ? (
      <p>No console is changing the cluster.</p>
    ) : (
      <p className="text-warn">Too few hosts responded, so changes by other consoles are unknown.</p>
    );
  const by = lock.owner === null ? 'an unknown console' : lock.owner.who;
  const what = lock.owner === null ? '' : `: "${lock.owner.title}", since ${formatDateTime(lock.owner.sinceUnixMs)}`;
  if (lock.state === 'foreign')
    return (
      <p className="text-warn">
        Changes to the cluster will fail, because an unknown file or directory on {lock.host} has the same path as
        Synod's lock. The error message of a failed change shows this path. Check what is there, then remove it.
      </p>
    );
  return (
    <p className="text-warn">
      <b className="font-semibold">
        {lock.state === 'own' && teamMember() === null
          ? 'This console is changing the cluster'
          : `${by} is changing the cluster`}
      </b>
      {what}. Wait for this operation to finish before you make another change. If it was interrupted, its lock on{' '}
      {lock.host} expires in {lock.leftSeconds} s.
    </p>
  );
}

const results = { inProgress: 'not finished', succeeded: 'succeeded', failed: 'failed' };

function RecordLine({ record }: { record: NonNullable<ClusterRecordStatus['record']> }) {
  return (
    <p>
      Latest change on the hosts: "{record.title}" by {record.who} at {formatDateTime(record.startedAtUnixMs)},{' '}
      {results[record.result]}.
    </p>
  );
}

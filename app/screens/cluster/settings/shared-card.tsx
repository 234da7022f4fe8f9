/** Shows what the hosts store for all consoles: who is changing the cluster now, and the last change. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { CircleCheck, CircleHelp, Lock, LockOpen, TriangleAlert } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { hasMajorityAnswered, type SharedRecord } from '../../../../electron/contract/adoption.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { AdoptDialog } from '../../../actions/adopt/adopt-dialog.tsx';
import { isRunning, useOperations } from '../../../live/operations.ts';
import { calls, perOccasion } from '../../../state/calls.ts';
import { engineTime } from '../../../state/clock.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Age } from '../../../ui/figures.tsx';
import { Sentences } from '../../../ui/sentences.tsx';
import { formatDateTime } from '../../../words/format.ts';

export function SharedCard({ cluster }: { cluster: ClusterView }) {
  const [adopting, setAdopting] = useState(false);
  const { clusterId } = cluster;
  const operations = useOperations().filter((each) => each.clusterId === clusterId);
  // Requested again whenever an operation starts or ends here.
  const occasion = operations.map((each) => `${each.operationId} ${isRunning(each)}`).join();
  const {
    data: shared = null,
    error: failure,
    dataUpdatedAt,
    isFetching,
    refetch,
  } = useQuery(
    perOccasion(
      occasion,
      calls.clusters.shared.queryOptions({ input: { clusterId }, placeholderData: keepPreviousData }),
    ),
  );
  const again = () => void refetch();
  return (
    <Card
      title="Shared with other consoles"
      testId="shared-card"
      aside={
        <span className="flex items-center gap-2">
          <Age at={dataUpdatedAt === 0 ? null : engineTime(dataUpdatedAt)} />
          <Button needsEngine size="sm" disabled={isFetching} onClick={again}>
            {isFetching ? 'Querying hosts…' : 'Refresh'}
          </Button>
        </span>
      }
    >
      <FailureNote failure={failure} />
      {shared === null ? (
        failure === null && <p className="text-dim">Querying the hosts…</p>
      ) : (
        <ul className="grid gap-2">
          <LockLine shared={shared} />
          {shared.behind === null && !hasMajorityAnswered(shared) ? (
            <Line icon={<CircleHelp aria-hidden className="mt-0.5 size-4 text-warn" />}>
              Too few hosts responded, so this console cannot check whether another console has changed the cluster.
            </Line>
          ) : shared.behind === null ? (
            <Line icon={<CircleCheck aria-hidden className="mt-0.5 size-4 text-ok" />}>
              {shared.record === null
                ? 'The next time you change this cluster, Synod will save its list of nodes and settings on the hosts, so that other consoles can manage it too.'
                : 'This console knows about the latest change to the cluster.'}
            </Line>
          ) : (
            <li className="grid justify-items-start gap-2">
              <FailureNote failure={shared.behind} className="w-full" />
              <Button needsEngine look="primary" data-testid="take-over" onClick={() => setAdopting(true)}>
                Read and adopt the current record…
              </Button>
            </li>
          )}
          {shared.record !== null && <RecordLine record={shared.record} />}
          <Sentences items={shared.unreached} tone="warning" />
        </ul>
      )}
      {adopting && (
        <AdoptDialog
          about={{ hostIds: cluster.nodes.map((node) => node.hostId), cluster: clusterId }}
          onClose={() => {
            setAdopting(false);
            again();
          }}
        />
      )}
    </Card>
  );
}

function LockLine({ shared }: { shared: SharedRecord }) {
  const { lock } = shared;
  if (lock === null && !hasMajorityAnswered(shared))
    return (
      <Line icon={<CircleHelp aria-hidden className="mt-0.5 size-4 text-warn" />}>
        Too few hosts responded, so it is unknown whether another console is changing the cluster.
      </Line>
    );
  if (lock === null || lock.state === 'expired')
    return (
      <Line icon={<LockOpen aria-hidden className="mt-0.5 size-4 text-ok" />}>
        No console is changing the cluster
        {lock === null
          ? '.'
          : `. An earlier operation left a lock on ${lock.host}, but the lock has expired and blocks nothing.`}
      </Line>
    );
  const by = lock.owner === null ? 'an unknown console' : lock.owner.who;
  const what = lock.owner === null ? '' : `: "${lock.owner.title}", since ${formatDateTime(lock.owner.sinceUnixMs)}`;
  if (lock.state === 'foreign')
    return (
      <Line icon={<TriangleAlert aria-hidden className="mt-0.5 size-4 text-warn" />}>
        Changes to the cluster will fail, because an unknown file or directory on {lock.host} has the same path as
        Synod's lock. The error message of a failed change shows this path. Check what is there, then remove it.
      </Line>
    );
  return (
    <Line icon={<Lock aria-hidden className={lock.state === 'own' ? 'mt-0.5 size-4' : 'mt-0.5 size-4 text-warn'} />}>
      <b className="font-semibold">
        {lock.state === 'own' ? 'This console is changing the cluster' : `${by} is changing the cluster`}
      </b>
      {what}. Wait for this operation to finish before you make another change. If it was interrupted, its lock on{' '}
      {lock.host} expires in {lock.leftSeconds} s.
    </Line>
  );
}

const results = { inProgress: 'not finished', succeeded: 'succeeded', failed: 'failed' };

function RecordLine({ record }: { record: NonNullable<SharedRecord['record']> }) {
  return (
    <li className="text-dim">
      Latest change found on the hosts: "{record.title}" by {record.who} at {formatDateTime(record.startedAtUnixMs)},{' '}
      {results[record.result]}.
    </li>
  );
}

function Line({ icon, children }: { icon: ReactNode; children: ReactNode }) {
  return (
    <li className="flex gap-2">
      <span className="shrink-0">{icon}</span>
      <span className="min-w-0">{children}</span>
    </li>
  );
}

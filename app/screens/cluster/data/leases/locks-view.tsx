/** Locks and elections by name, and who holds and who waits for the selected one. */
import { useQuery } from '@tanstack/react-query';
import { Crown, Lock } from 'lucide-react';
import { useState } from 'react';
import { clientName } from '../../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  type ListedLock,
  MAX_LISTED_LOCK_WAITERS,
} from '../../../../../cluster-node/shared/contract/clients/inspection.ts';
import { linkToLease } from '../../../../route/data-places.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { BusyIndicator } from '../../../../ui/busy.tsx';
import { Button } from '../../../../ui/button.tsx';
import { cn } from '../../../../ui/class-names.ts';
import { FailureNote } from '../../../../ui/failure-note.tsx';
import { Link } from '../../../../ui/link.tsx';
import { ScrollRegion } from '../../../../ui/scroll-region.tsx';
import { formatCount } from '../../../../words/format.ts';
import type { KeyReadSource } from '../no-majority.tsx';
import { NothingSelected, ListDetailPanes, KeyRowName } from '../panes.tsx';
import { refetchEvery } from '../read-again.ts';
import { useDebounced } from '../use-debounced.ts';
import { RevokeLeaseDialog } from './revoke-dialog.tsx';
import { LEASE_REFETCH_INTERVAL_MS, LeaseTimeLeft } from './time-left.tsx';
import { useSelectedRow, PagedList } from './window-list.tsx';

const words = {
  label: 'Locks and elections',
  filter: 'Filter by name',
  nothing:
    'No client holds a lock or leads an election. Synod recognises only keys named NAME/LEASE_ID, such as those that etcdctl lock and etcdctl elect create.',
  count: (total: number) => (total === 1 ? '1 lock or election' : `${formatCount(total)} locks and elections`),
};
const icons = { lock: Lock, election: Crown };

export function LocksView(source: KeyReadSource) {
  const [selected, onSelect] = useSelectedRow('lock');
  const name = useDebounced(selected, 80);
  const list = (
    <PagedList
      {...{ source, words, selected, onSelect }}
      testId="lock-list"
      queryKey={engineCalls.leases.locks.key()}
      read={(window) =>
        engineCalls.leases.locks.call({ ...window, placesUpTo: 0 }).then((page) => ({ ...page, rows: page.locks }))
      }
      idOf={(row) => row.name}
      head={
        <>
          <span className="flex-1">name</span>
          <span className="w-52">holder</span>
          <span className="w-14 text-right">waiting</span>
        </>
      }
      renderRow={(row) => <LockRow lock={row} />}
    />
  );
  const nothing = (
    <NothingSelected icon={Lock}>Select a lock or an election to see its holder and its queue.</NothingSelected>
  );
  return (
    <ListDetailPanes
      listWidth="half"
      list={list}
      detail={name === null ? nothing : <LockDetail key={name} {...source} name={name} />}
    />
  );
}

function LockRow({ lock: { name, kind, holder, waiting } }: { lock: ListedLock }) {
  const Icon = icons[kind];
  return (
    <>
      <Icon aria-label={kind} className="size-3.5 shrink-0 text-faint" />
      <KeyRowName text={name || '(no name)'} />
      <span className="flex w-52 shrink-0">
        <KeyRowName text={holder.value || (holder.client ? clientName(holder.client) : holder.lease)} />
      </span>
      <span className={cn('w-14 shrink-0 text-right text-xs', waiting === 0 && 'text-faint')}>
        {formatCount(waiting)}
      </span>
    </>
  );
}

function LockDetail({ cluster, asKnownBy, name }: KeyReadSource & { name: string }) {
  const { clusterId } = cluster;
  const [revoking, setRevoking] = useState<string | null>(null);
  const input = {
    clusterId,
    asKnownBy,
    text: name,
    isWholeName: true,
    offset: 0,
    limit: 1,
    placesUpTo: MAX_LISTED_LOCK_WAITERS,
  };
  const { data, error } = useQuery(
    engineCalls.leases.locks.queryOptions({ input, refetchInterval: refetchEvery(LEASE_REFETCH_INTERVAL_MS) }),
  );
  const lock = error === null ? data?.locks[0] : undefined;
  const place = (one: ListedLock['holder'], standing: string) => (
    <li
      key={one.key}
      className="grid grid-cols-[auto_minmax(0,1fr)_auto] items-center gap-x-3 rounded-lg border border-line px-3 py-2 first:border-accent first:bg-accentwash"
    >
      <span className="row-span-2 w-14 font-medium">{standing}</span>
      <span className="flex min-w-0 flex-wrap items-baseline gap-x-2">
        {one.client && <b className="truncate font-medium">{clientName(one.client)}</b>}
        {one.value !== '' && <b className="truncate font-mono text-xs">{one.value}</b>}
        <Link className="shrink-0 font-mono text-xs" href={linkToLease(clusterId, one.lease)}>
          lease {one.lease}
        </Link>
      </span>
      <Button
        needs="leases.revoke"
        size="sm"
        variant="danger"
        className="row-span-2"
        disabled={asKnownBy !== null}
        writes="data"
        aria-label={`Revoke lease ${one.lease}`}
        onClick={() => setRevoking(one.lease)}
      >
        Revoke…
      </Button>
      <span className="flex items-center text-xs text-dim">
        <LeaseTimeLeft secondsLeft={one.secondsLeft} grantedSeconds={one.grantedSeconds} />
        <span className="truncate">requested at revision {formatCount(one.createRevision)}</span>
      </span>
    </li>
  );
  return (
    <section
      aria-label="The selected lock or election"
      className="flex min-h-0 flex-1 flex-col gap-3 p-4"
      data-testid="lock-detail"
    >
      <h2 className="line-clamp-3 shrink-0 font-semibold [overflow-wrap:anywhere]">
        {lock && (lock.kind === 'lock' ? 'Lock ' : 'Election ')}
        <span className="font-mono">{name}</span>
      </h2>
      <FailureNote failure={error} />
      {data === undefined && error === null && <BusyIndicator>Reading…</BusyIndicator>}
      {error === null && data?.total === 0 && (
        <p className="text-dim">There is currently no holder, and no client is waiting.</p>
      )}
      {lock && (
        <ScrollRegion label="Holder and queue" className="min-h-0 overflow-y-auto -outline-offset-2">
          <ol className="grid gap-1.5">
            {place(lock.holder, lock.kind === 'lock' ? 'Holder' : 'Leader')}
            {lock.queue.map((one, at) => place(one, at === 0 ? 'Next' : `No. ${at + 1}`))}
          </ol>
          {lock.waiting === 0 && <p className="mt-2 text-dim">No client is waiting.</p>}
          {lock.waiting > lock.queue.length && (
            <p className="mt-2 text-dim">{formatCount(lock.waiting - lock.queue.length)} more waiting.</p>
          )}
        </ScrollRegion>
      )}
      {revoking !== null && (
        <RevokeLeaseDialog
          clusterId={clusterId}
          clusterName={cluster.name}
          lease={revoking}
          onClose={() => setRevoking(null)}
        />
      )}
    </section>
  );
}

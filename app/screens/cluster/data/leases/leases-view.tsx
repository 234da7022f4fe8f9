/** All leases with their time left, and the keys and locks of the selected one. */
import { useQuery } from '@tanstack/react-query';
import { Timer } from 'lucide-react';
import { useState } from 'react';
import { leaseIdSchema } from '../../../../../cluster-node/shared/contract/clients/inspection.ts';
import { pluralizeWithCommas } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { grantorText } from '../../../../../electron/contract/keys/leases.ts';
import { linkToKey, linkToLock } from '../../../../route/data-places.ts';
import { engineCalls } from '../../../../state/calls.ts';
import { BusyIndicator } from '../../../../ui/busy.tsx';
import { Button } from '../../../../ui/button.tsx';
import { CopyButton } from '../../../../ui/copy-button.tsx';
import { FailureNote } from '../../../../ui/failure-note.tsx';
import { Link } from '../../../../ui/link.tsx';
import { ScrollRegion } from '../../../../ui/scroll-region.tsx';
import { formatCount } from '../../../../words/format.ts';
import type { KeyReadSource } from '../no-majority.tsx';
import { PropertyList, NothingSelected, ListDetailPanes, KeyRowName } from '../panes.tsx';
import { refetchEvery } from '../read-again.ts';
import { useDebounced } from '../use-debounced.ts';
import { RevokeClientLeasesDialog } from './revoke-by-dialog.tsx';
import { RevokeLeaseDialog } from './revoke-dialog.tsx';
import { LEASE_REFETCH_INTERVAL_MS, formatSeconds, LeaseTimeLeft } from './time-left.tsx';
import { useSelectedRow, PagedList } from './window-list.tsx';

const words = {
  label: 'Leases',
  filter: 'Filter by ID or key',
  nothing: 'No client has a lease. When a client stops renewing a lease, the keys attached to the lease are deleted.',
  count: (total: number) => `${pluralizeWithCommas(total, 'lease')}, oldest first`,
};

export function LeasesView(source: KeyReadSource) {
  const [selected, onSelect] = useSelectedRow('lease');
  const [revokeBy, setRevokeBy] = useSelectedRow('revokeBy');
  const { clusterId, name: clusterName } = source.cluster;
  const lease = leaseIdSchema.safeParse(useDebounced(selected, 80)).data;
  const list = (
    <PagedList
      {...{ source, words, selected, onSelect }}
      testId="lease-list"
      queryKey={engineCalls.leases.list.key()}
      read={(window) => engineCalls.leases.list.call(window).then((page) => ({ ...page, rows: page.leases }))}
      idOf={(row) => row.lease}
      head={
        <>
          <span className="w-32 shrink-0">lease</span>
          <span className="w-32 shrink-0">time left</span>
          <span className="w-1/4 shrink-0">granted by</span>
          keys
        </>
      }
      renderRow={(row) => (
        <>
          <span className="w-32 shrink-0 font-mono text-xs">{row.lease}</span>
          <LeaseTimeLeft {...row} />
          <span className="w-1/4 shrink-0 truncate text-xs text-dim" title={grantorText(row)}>
            {grantorText(row)}
          </span>
          {row.keys[0] === undefined ? (
            <span className="text-xs text-faint">none</span>
          ) : (
            <KeyRowName text={row.keys[0]} />
          )}
          {row.keyCount > 1 && <span className="shrink-0 text-xs text-faint">+ {formatCount(row.keyCount - 1)}</span>}
        </>
      )}
    />
  );
  const nothing = <NothingSelected icon={Timer}>Select a lease to see its keys, or to revoke it.</NothingSelected>;
  return (
    <>
      <ListDetailPanes
        listWidth="wide"
        list={list}
        detail={
          lease === undefined ? nothing : <LeaseDetail key={lease} {...source} lease={lease} onRevokeBy={setRevokeBy} />
        }
      />
      {revokeBy && (
        <RevokeClientLeasesDialog {...{ clusterId, clusterName }} by={revokeBy} onClose={() => setRevokeBy('')} />
      )}
    </>
  );
}

function LeaseDetail({
  cluster,
  asKnownBy,
  lease,
  onRevokeBy,
}: KeyReadSource & { lease: string; onRevokeBy: (client: string) => void }) {
  const { clusterId } = cluster;
  const [isRevoking, setRevoking] = useState(false);
  const { data, error } = useQuery(
    engineCalls.leases.get.queryOptions({
      input: { clusterId, asKnownBy, lease },
      refetchInterval: refetchEvery(LEASE_REFETCH_INTERVAL_MS),
    }),
  );
  const found = error === null ? data?.found : undefined;
  return (
    <section
      aria-label={`Lease ${lease}`}
      className="flex min-h-0 flex-1 flex-col gap-3 p-4"
      data-testid="lease-detail"
    >
      <header className="flex items-center gap-1.5">
        <h2 className="mr-auto font-semibold">
          Lease <span className="font-mono">{lease}</span>
        </h2>
        <CopyButton label="Copy the ID" text={lease} />
        <Button
          needs="leases.revoke"
          size="sm"
          variant="danger"
          writes="data"
          disabled={!found || asKnownBy !== null}
          onClick={() => setRevoking(true)}
        >
          Revoke…
        </Button>
      </header>
      <FailureNote failure={error} />
      {found === undefined && error === null && <BusyIndicator>Reading…</BusyIndicator>}
      {found === null && (
        <p className="text-dim">This lease has expired or was revoked, and its keys have been deleted.</p>
      )}
      {found && (
        <>
          <PropertyList
            facts={[
              ['time left unless it is renewed', <LeaseTimeLeft key="left" {...found} />],
              ['granted for', formatSeconds(found.grantedSeconds)],
              ['keys', formatCount(found.keyCount)],
              ['granted by', grantorText(found)],
            ]}
          />
          {found.grantedBy && (
            <div>
              <Button
                needs="leases.revokeBy"
                size="sm"
                disabled={asKnownBy !== null}
                writes="data"
                onClick={() => onRevokeBy(grantorText(found))}
              >
                Revoke all leases of this client…
              </Button>
            </div>
          )}
          {data?.locks.map(({ name, kind, holder }) => (
            <p key={name} className="truncate">
              {holder.lease !== lease
                ? 'This lease is waiting for'
                : kind === 'lock'
                  ? 'This lease holds'
                  : 'This lease leads'}{' '}
              the {kind}{' '}
              <Link className="font-mono text-xs" href={linkToLock(clusterId, name)}>
                {name}
              </Link>
            </p>
          ))}
          {found.keyCount > 0 && (
            <ScrollRegion
              label="Keys attached to the lease"
              className="min-h-0 overflow-y-auto rounded-lg border border-line bg-bg px-3 py-2 -outline-offset-2"
            >
              {found.keys.map((key) => (
                <a key={key} className="flex h-6 items-center hover:underline" href={linkToKey(clusterId, key)}>
                  <KeyRowName text={key} />
                </a>
              ))}
              {found.keyCount > found.keys.length && (
                <p className="text-xs text-faint">and {formatCount(found.keyCount - found.keys.length)} more</p>
              )}
            </ScrollRegion>
          )}
        </>
      )}
      {isRevoking && (
        <RevokeLeaseDialog {...{ clusterId, lease }} clusterName={cluster.name} onClose={() => setRevoking(false)} />
      )}
    </section>
  );
}

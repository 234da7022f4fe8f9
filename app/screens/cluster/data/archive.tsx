/** Reading compacted history from the archived log: its progress, and the secret key of an encrypted archive. */
import { notifyManager, useIsFetching, useQuery } from '@tanstack/react-query';
import { History } from 'lucide-react';
import { createContext, type ReactNode, use, useMemo, useState, useSyncExternalStore } from 'react';
import type { ArchiveAccess, MissingHistory } from '../../../../electron/contract/keys/kv.ts';
import { AgeIdentityField, isCompleteAgeIdentity } from '../../../dialogs/backup/place-fields.tsx';
import { engineCalls, debouncedQuery, queryClient } from '../../../state/calls.ts';
import { failureOf } from '../../../state/failure.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';

const POLL_MS = 400;

const ArchiveContext = createContext<{ archive: ArchiveAccess; setIdentity: (identity: string) => void }>({
  archive: {},
  setIdentity: () => {},
});

/** The secret key is forgotten when the operator leaves the tab. */
export function ArchiveAccessProvider({ children }: { children: ReactNode }) {
  const [identity, setIdentity] = useState<string>();
  const value = useMemo(() => ({ archive: { identity }, setIdentity }), [identity]);
  return <ArchiveContext value={value}>{children}</ArchiveContext>;
}

/** The field `archive` of a call that may read compacted history. */
export const useArchiveAccess = (): ArchiveAccess => use(ArchiveContext).archive;

/** Renders nothing unless a query is waiting for the archive, or needs its key. */
export function ArchiveQueryStatus({ clusterId }: { clusterId: string }) {
  const isWaiting = useIsFetching({ predicate: ({ queryKey }) => queryKey[0] !== 'archiveProgress' }) > 0;
  const isLocked = useSyncExternalStore(onQueries, needsIdentity);
  return (
    <>
      {isWaiting && <Progress clusterId={clusterId} />}
      {isLocked && <IdentityPrompt />}
    </>
  );
}

/** Says what a list does not cover, and offers to search the archived log if that has not been done. */
export function MissingHistoryNotice(props: {
  unread: MissingHistory | undefined;
  onSearch: () => void;
  className?: string;
}) {
  const { unread } = props;
  if (unread === undefined || unread.reasons.length === 0) return null;
  return (
    <div className={cn('flex items-center gap-2', props.className)} data-testid="history-unread">
      <History aria-hidden className="size-4 shrink-0 text-dim" />
      <p className="min-w-0 flex-1 text-dim [overflow-wrap:anywhere]">{unread.reasons.join(' ')}</p>
      {unread.archivedUpTo !== undefined && (
        <Button needsEngine size="sm" onClick={props.onSearch}>
          Search the archived log
        </Button>
      )}
    </div>
  );
}

function Progress({ clusterId }: { clusterId: string }) {
  const queryFn = () => engineCalls.keys.archiveProgress.call({ clusterId });
  const { data } = useQuery(
    debouncedQuery(POLL_MS, { queryKey: ['archiveProgress', clusterId], queryFn, refetchInterval: POLL_MS }),
  );
  if (!data) return null;
  return (
    <div className="flex items-center gap-3" data-testid="archive-progress">
      <BusyIndicator className="min-w-0 flex-1">Reading the archived log: {data.text}</BusyIndicator>
      {data.fraction !== null && (
        <progress aria-label="Archived log" className="h-2 w-40 accent-accent" value={data.fraction} />
      )}
    </div>
  );
}

function IdentityPrompt() {
  const { setIdentity } = use(ArchiveContext);
  const [typed, setTyped] = useState('');
  const change = (text: string) => {
    setTyped(text);
    if (isCompleteAgeIdentity(text)) setIdentity(text);
  };
  return <AgeIdentityField value={typed} onChange={change} />;
}

const onQueries = (listener: () => void) => queryClient.getQueryCache().subscribe(notifyManager.batchCalls(listener));

function needsIdentity(): boolean {
  return queryClient
    .getQueryCache()
    .findAll({ type: 'active' })
    .some(({ state: { error, data } }) => {
      if (error !== null) return failureOf(error).kind === 'identityNeeded';
      const list = data as { unread?: MissingHistory; pages?: { unread?: MissingHistory }[] } | null | undefined;
      return (list?.pages?.at(-1) ?? list)?.unread?.needsIdentity === true;
    });
}

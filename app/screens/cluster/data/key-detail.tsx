/** One key: its value, its versions, and buttons to edit, delete or restore it. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { History, Pencil, Trash2 } from 'lucide-react';
import { useState } from 'react';
import type { KeyVersion } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type KeyValue, MAX_STORED_VALUE_BYTES } from '../../../../electron/contract/keys/kv.ts';
import type { TargetCluster } from '../../../dialogs/change/options.ts';
import { linkToLease } from '../../../route/data-places.ts';
import { engineCalls } from '../../../state/calls.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Button } from '../../../ui/button.tsx';
import { CopyButton } from '../../../ui/copy-button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Link } from '../../../ui/link.tsx';
import { formatCount } from '../../../words/format.ts';
import { MissingHistoryNotice, useArchiveAccess } from './archive.tsx';
import { PropertyList } from './panes.tsx';
import { isLatestRead, type KeyReadOptions } from './reading.ts';
import { KeyValueView } from './value-view.tsx';
import { KeyVersionDiff } from './versions/difference.tsx';
import { RestoreKeyDialog, type KeyRestoreTarget } from './versions/restore-dialog.tsx';
import { KeyVersionList } from './versions/version-list.tsx';

/** How many bytes of a value, and how many versions, are read initially. */
const AT_FIRST_BYTES = 64 * 1024;
const AT_FIRST_VERSIONS = 50;
const MAX_VERSIONS = 1000;

/** A key as it was when the operator chose to edit or delete it. */
export interface KeyAsRead {
  readonly key: string;
  readonly seen: KeyValue;
}

export function KeyDetail(props: {
  cluster: TargetCluster;
  /** In the notation of contract/key-text.ts. */
  name: string;
  reading: KeyReadOptions;
  onEdit: (key: KeyAsRead) => void;
  onDelete: (key: KeyAsRead) => void;
}) {
  const { cluster, name, reading } = props;
  const [isWhole, setWhole] = useState(false);
  const [limit, setLimit] = useState(AT_FIRST_VERSIONS);
  /** The revisions of the version that is shown and of the one that it is compared with. */
  const [[chosen, other], setChosen] = useState<[number | null, number | null]>([null, null]);
  const [restoring, setRestoring] = useState<KeyRestoreTarget | null>(null);
  const archive = useArchiveAccess();
  const [isArchiveWanted, setArchiveWanted] = useState(reading.revision !== null);
  const at = { clusterId: cluster.clusterId, key: name, asKnownBy: reading.asKnownBy };
  const history = useQuery(
    engineCalls.keys.versions.queryOptions({
      input: { ...at, revision: reading.revision, limit, ...(isArchiveWanted && { archive }) },
      placeholderData: keepPreviousData,
    }),
  );
  const versions = history.data?.versions ?? [];
  const [newest] = versions;
  const version = versions.find((one) => one.revision === chosen) ?? versions.find((one) => one.version > 0);
  const earlier = version === newest ? undefined : version;
  const compared = versions.find((one) => one.revision === other);
  const input = {
    ...at,
    archive,
    revision: earlier?.readAt ?? reading.revision,
    valueBytesUpTo: isWhole ? MAX_STORED_VALUE_BYTES : AT_FIRST_BYTES,
  };
  const value = useQuery(engineCalls.keys.get.queryOptions({ input, placeholderData: keepPreviousData }));
  const error = value.error ?? history.error;
  const shown = error === null ? (value.data?.found ?? null) : null;
  const isCut = shown !== null && !isWhole && shown.valueBytes > AT_FIRST_BYTES;
  const isAsking = value.isFetching || history.isFetching;
  const mayChange = shown !== null && !isAsking && earlier === undefined && isLatestRead(reading);
  const now = history.data && newest && { newest, readAt: history.data.revision };
  const restore = () => now && earlier && setRestoring({ ...cluster, key: name, version: earlier, ...now });
  return (
    <section aria-label="The selected key" className="flex min-h-0 flex-1 flex-col gap-3 p-4" data-testid="key-detail">
      <header className="flex items-start gap-1.5">
        <h2
          dir="ltr"
          className="mt-1 mr-auto line-clamp-3 min-w-0 font-mono text-sm font-semibold whitespace-pre-wrap [overflow-wrap:anywhere]"
        >
          {name}
        </h2>
        <CopyButton label="Copy the key" text={name} />
        <Button
          needs="keys.put"
          size="sm"
          writes="data"
          disabled={!mayChange || isCut}
          onClick={() => shown && props.onEdit({ key: name, seen: shown })}
        >
          <Pencil aria-hidden className="size-3.5" /> Edit
        </Button>
        <Button
          needs="keys.delete"
          size="sm"
          variant="danger"
          writes="data"
          disabled={!mayChange}
          onClick={() => shown && props.onDelete({ key: name, seen: shown })}
        >
          <Trash2 aria-hidden className="size-3.5" /> Delete
        </Button>
      </header>
      <FailureNote failure={error} />
      <MissingHistoryNotice unread={history.data?.unread} onSearch={() => setArchiveWanted(true)} />
      {shown === null &&
        error === null &&
        (isAsking ? (
          <BusyIndicator>Reading…</BusyIndicator>
        ) : (
          <p className="text-dim">
            This key does not exist. No earlier value was found in the history
            {history.data?.unread && ', but part of the history was not searched'}.
          </p>
        ))}
      {shown !== null && newest !== undefined && earlier !== undefined && (
        <NotTheLatest newest={newest} mayRestore={!isAsking && isLatestRead(reading)} onRestore={restore} />
      )}
      {shown !== null && <KeyFacts found={shown} clusterId={cluster.clusterId} />}
      {shown !== null && version !== undefined && (
        <div className="grid min-h-0 flex-1 grid-cols-[minmax(0,1fr)_auto] grid-rows-[minmax(0,1fr)] gap-3">
          <div className="flex min-h-0 flex-col gap-2">
            {isCut && compared === undefined && (
              <p className="flex items-center gap-2 text-dim">
                Showing the first {formatBytes(AT_FIRST_BYTES)} of {formatBytes(shown.valueBytes)}. Show the whole value
                to edit it.
                <Button size="sm" needsEngine onClick={() => setWhole(true)}>
                  Show all
                </Button>
              </p>
            )}
            {compared === undefined ? (
              <KeyValueView value={shown.value} isCut={isCut} className="flex-1" />
            ) : (
              <Between
                clusterId={cluster.clusterId}
                asKnownBy={reading.asKnownBy}
                name={name}
                pair={[version, compared]}
                onEnd={() => setChosen([chosen, null])}
              />
            )}
          </div>
          <KeyVersionList
            {...{ versions, compared }}
            shown={version}
            hasMore={history.data?.hasMore === true}
            onMore={
              limit < MAX_VERSIONS && (!isArchiveWanted || versions.length === limit)
                ? () => setLimit(MAX_VERSIONS)
                : null
            }
            onShow={(one) => setChosen([one === newest ? null : one.revision, null])}
            onCompare={(one) => setChosen([chosen, one.revision])}
          />
        </div>
      )}
      {restoring !== null && (
        <RestoreKeyDialog
          target={restoring}
          onClose={() => setRestoring(null)}
          onRenew={now && !isAsking && history.error === null ? () => setRestoring({ ...restoring, ...now }) : null}
          onRestored={() => {
            setRestoring(null);
            setChosen([null, null]);
          }}
        />
      )}
    </section>
  );
}

function NotTheLatest(props: { newest: KeyVersion; mayRestore: boolean; onRestore: () => void }) {
  const isDeleted = props.newest.version === 0;
  return (
    <p className="flex items-center gap-2 rounded-lg bg-accentwash py-1.5 pr-1.5 pl-3">
      <History aria-hidden className="size-4 shrink-0 text-accent" />
      <span className="mr-auto">
        {isDeleted
          ? `The key was deleted at revision ${formatCount(props.newest.revision)}. This is an earlier value.`
          : 'This is not the latest version.'}
      </span>
      <Button
        needs="keys.restore"
        size="sm"
        variant="primary"
        writes="data"
        disabled={!props.mayRestore}
        data-testid="key-restore"
        onClick={props.onRestore}
      >
        {isDeleted ? 'Restore the key…' : 'Revert to this value…'}
      </Button>
    </p>
  );
}

function KeyFacts({ found, clusterId }: { found: KeyValue; clusterId: string }) {
  const lease = found.lease !== null && (
    <Link className="font-mono text-xs" href={linkToLease(clusterId, found.lease)}>
      {found.lease}
    </Link>
  );
  return (
    <PropertyList
      facts={[
        ['shown', `Version ${formatCount(found.version)}`],
        ['size', formatBytes(found.valueBytes)],
        ['written at revision', formatCount(found.modRevision)],
        ['created at revision', formatCount(found.createRevision)],
        ...(lease === false ? [] : [['deleted with lease', lease] as const]),
      ]}
    />
  );
}

function Between(props: {
  clusterId: string;
  asKnownBy: string | null;
  name: string;
  pair: [KeyVersion, KeyVersion];
  onEnd: () => void;
}) {
  const { clusterId, asKnownBy, name, pair } = props;
  const [from, to] = pair[0].revision < pair[1].revision ? pair : [pair[1], pair[0]];
  return (
    <>
      <div className="flex h-7 shrink-0 items-center justify-between gap-2">
        <h3 className="font-medium">
          From revision {formatCount(from.revision)} to {formatCount(to.revision)}
        </h3>
        <Button size="sm" onClick={props.onEnd}>
          Show the value
        </Button>
      </div>
      <KeyVersionDiff
        asked={{ clusterId, asKnownBy, key: name, from: from.readAt, to: to.readAt }}
        className="flex-1"
      />
    </>
  );
}

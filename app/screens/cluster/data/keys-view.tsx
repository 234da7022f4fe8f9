/** The keys of a cluster in folders, or those that a search finds, and the selected key. */
import { KeyRound, RotateCw } from 'lucide-react';
import { useLayoutEffect, useRef, useState } from 'react';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { keyBytes } from '../../../../electron/contract/basics/key-text.ts';
import type { KeyEntry } from '../../../../electron/contract/keys/kv.ts';
import { linkToKeyChanges } from '../../../route/data-places.ts';
import { parseRoute } from '../../../route/route.ts';
import { replaceRoute, useRouteQuery } from '../../../route/router.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { TimeAgo } from '../../../ui/figures.tsx';
import { IconActionButton } from '../../../ui/icon-action.tsx';
import { Link } from '../../../ui/link.tsx';
import { formatCount } from '../../../words/format.ts';
import { useArchiveAccess } from './archive.tsx';
import { DeleteKeyDialog, type KeyDeleteTarget } from './delete-dialog.tsx';
import { keyDelimiters, keyFolderOf, parentPrefix } from './folders.ts';
import { KeyDetail } from './key-detail.tsx';
import { KeyList, keyEntryName } from './key-list.tsx';
import { KeysToolbar } from './keys-bar.tsx';
import { type KeyReadSource, ReadSourceNotices } from './no-majority.tsx';
import { PaneFooter, NothingSelected, ListDetailPanes } from './panes.tsx';
import { refetchKeyData } from './read-again.ts';
import { isLatestRead } from './reading.ts';
import { isSearchActive, type KeyListState, emptyKeySearch, type KeySearchInput, useKeyList } from './use-keys.ts';
import { useDebounced } from './use-debounced.ts';
import { WriteKeyDialog, type KeyWriteTarget } from './write-dialog.tsx';

/** Links use it, whichever delimiter is selected. */
const [ROUTE_DELIMITER] = keyDelimiters;

export interface ShownKeys {
  readonly prefix: string;
  /** null: the latest. */
  readonly revision: number | null;
  readonly isFiltered: boolean;
}

type Open = { kind: 'write'; target: KeyWriteTarget } | { kind: 'delete'; target: KeyDeleteTarget } | null;

/** `onShown` is called with the listed keys, and with null when the view closes. */
export function KeysView({ onShown, ...source }: KeyReadSource & { onShown: (shown: ShownKeys | null) => void }) {
  const { clusterId, name: clusterName } = source.cluster;
  const [{ prefix, selected: chosen }, setSelection] = useKeySelection(clusterId);
  const [delimiter, setDelimiter] = useState<string | null>(keyDelimiters[0]);
  const [revision, setRevision] = useState<number | null>(null);
  // The search stays out of the address and the browser's history, because its text may be part of a value.
  const [typedSearch, setSearch] = useState(emptyKeySearch);
  // The palette leads here with "?deleted".
  const isLinked = useRouteQuery() === 'deleted';
  const [wasLinked, setWasLinked] = useState(false);
  if (isLinked !== wasLinked) setWasLinked(isLinked);
  if (isLinked && !wasLinked) setSearch({ ...emptyKeySearch, deleted: true });
  const [open, setOpen] = useState<Open>(null);
  const isFiltered = isSearchActive(typedSearch);
  const reading = { asKnownBy: source.asKnownBy, revision };
  const typed = useDebounced(prefix, 150);
  const asked = keyBytes(typed) === null ? '' : typed;
  const settled = useDebounced(typedSearch, 250);
  const search = keyBytes(settled.text) === null ? emptyKeySearch : settled;
  const archive = useArchiveAccess();
  const keys = useKeyList(
    { clusterId, prefix: asked, delimiter, ...reading, ...(revision !== null && { archive }) },
    search,
  );
  // The list stays at the revision at which it was read. After a failure, that revision may no longer be available.
  const listed = revision ?? (keys.error === null ? keys.read?.revision : null) ?? null;
  useLayoutEffect(() => {
    onShown({ prefix, revision: listed, isFiltered });
    return () => onShown(null);
  }, [onShown, prefix, listed, isFiltered]);
  // A key that ends in the delimiter has the same address as its folder, and is the first in it.
  const [first] = keys.entries;
  const isFolder = [ROUTE_DELIMITER, delimiter].some((one) => prefix === keyFolderOf(prefix, one));
  const isFolderKey = isFolder && first?.kind === 'key' && first.key === prefix;
  const selected = chosen ?? (isFolderKey ? { kind: 'key', name: prefix } : null);
  const shown = useDebounced(selected?.kind === 'key' ? selected.name : null, 80);
  const select = (selected: Selected | null) => setSelection({ prefix, selected });
  const goTo = (to: string) => setSelection({ prefix: to, selected: null });
  const about = { clusterId, clusterName };
  const list = (
    <>
      <ReadSourceNotices {...source} error={keys.error} onAgain={refetchKeyData} />
      {keys.read === null && keys.error === null && <BusyIndicator className="p-4">Reading the keys…</BusyIndicator>}
      {keys.read !== null && keys.entries.length === 0 && !keys.hasMore && (
        <p className="p-4 text-dim">{nothingText(asked, search)}</p>
      )}
      {/* Rendered even if empty, so that it keeps the focus between folders. */}
      {(keys.error === null || keys.entries.length > 0) && (
        <KeyList
          entries={keys.entries}
          subject={JSON.stringify([asked, search])}
          within={keyFolderOf(asked, delimiter)}
          selected={selected?.name ?? null}
          onSelect={(entry) => select({ kind: entry.kind, name: keyEntryName(entry) })}
          onOpen={goTo}
          onLeave={() => {
            const left = { kind: 'folder', name: keyFolderOf(prefix, delimiter) } as const;
            setSelection({ prefix: parentPrefix(prefix, delimiter), selected: left });
          }}
          onNearEnd={keys.more}
        />
      )}
      <KeysFoot keys={keys} />
    </>
  );
  const detail =
    shown !== null ? (
      <KeyDetail
        key={`${shown} ${JSON.stringify(reading)}`}
        cluster={about}
        reading={reading}
        name={shown}
        onEdit={(seen) => setOpen({ kind: 'write', target: { ...about, ...seen } })}
        onDelete={(seen) => setOpen({ kind: 'delete', target: { ...about, ...seen } })}
      />
    ) : (
      <NothingSelected icon={KeyRound}>
        Select a key to see its value and its earlier versions.
        <Link className="mt-2 block" href={linkToKeyChanges(clusterId, asked)}>
          Keys missing or wrong? See who changed them, and undo the changes.
        </Link>
      </NothingSelected>
    );
  return (
    <>
      <KeysToolbar
        {...{ prefix, delimiter }}
        search={typedSearch}
        mayChange={isLatestRead(reading)}
        onPrefix={goTo}
        onSearch={setSearch}
        onDelimiter={setDelimiter}
        onRevision={setRevision}
        onNew={() => setOpen({ kind: 'write', target: { ...about, key: keyFolderOf(asked, delimiter), seen: null } })}
      />
      <ListDetailPanes list={list} detail={detail} />
      {open?.kind === 'write' && (
        <WriteKeyDialog
          target={open.target}
          onClose={() => setOpen(null)}
          onWritten={(key) => {
            setOpen(null);
            const isNew = open.target.seen === null;
            if (isNew) setSearch(emptyKeySearch);
            setSelection({
              prefix: isNew ? keyFolderOf(key, delimiter) : prefix,
              selected: { kind: 'key', name: key },
            });
          }}
        />
      )}
      {/* The key stays selected, so that it can be brought back. */}
      {open?.kind === 'delete' && <DeleteKeyDialog target={open.target} onClose={() => setOpen(null)} />}
    </>
  );
}

function nothingText(prefix: string, search: KeySearchInput): string {
  if (search.deleted)
    return 'No matching key was deleted since the last compaction. For earlier deletions, see Changes.';
  if (isSearchActive(search)) return 'No key matches.';
  return prefix === '' ? 'This cluster has no keys yet.' : 'No key starts with this prefix.';
}

/** The number of keys, their revision, and when they were read. */
function KeysFoot({ keys }: { keys: KeyListState }) {
  const { read, entries, hasMore, isAsking } = keys;
  if (read === null) return null;
  const rows = formatCount(entries.length);
  return (
    <PaneFooter>
      <span data-testid="keys-count" className="whitespace-nowrap text-dim">
        {keys.isSearch
          ? `${rows} found${hasMore ? ` in the first ${pluralizeWithCommas(read.keys, 'key')}` : ''}`
          : `${pluralizeWithCommas(read.keys, 'key')}${hasMore ? `, ${rows} rows loaded` : ''}`}
      </span>
      <span className="ml-auto truncate">
        revision {formatCount(read.revision)}, <TimeAgo at={read.atUnixMs} />
      </span>
      <IconActionButton icon={RotateCw} label="Refresh" needsEngine disabled={isAsking} onClick={refetchKeyData} />
    </PaneFooter>
  );
}

/** A selected row: a key or a folder. */
interface Selected {
  readonly kind: KeyEntry['kind'];
  readonly name: string;
}

interface KeySelection {
  /** The typed prefix. */
  readonly prefix: string;
  readonly selected: Selected | null;
}

/**
 * The selected prefix and key. They start with those in the address. The address then follows the selection, so that
 * links and reloads lead to the same place. Links to other keys change the selection.
 */
function useKeySelection(clusterId: string): [KeySelection, (selection: KeySelection) => void] {
  const [selection, setSelection] = useState(() => placeOf(namedKey() ?? ''));
  const { prefix, selected } = useDebounced(selection, 300);
  const key = selected?.kind === 'key' ? selected.name : keyFolderOf(prefix, ROUTE_DELIMITER);
  /** The key in the address when address and selection last agreed. */
  const agreed = useRef(namedKey());
  // A layout effect runs before the first paint. Otherwise it could undo a link that was clicked right after the screen
  // appeared.
  useLayoutEffect(() => {
    const named = namedKey();
    // null: the operator has gone to another screen.
    if (named === null || named === key) return;
    agreed.current = key;
    replaceRoute({ screen: 'cluster', clusterId, tab: 'data', key });
  }, [clusterId, key]);
  useLayoutEffect(() => {
    const follow = () => {
      const named = namedKey();
      if (named === null || named === agreed.current) return;
      agreed.current = named;
      setSelection(placeOf(named));
    };
    window.addEventListener('hashchange', follow);
    return () => window.removeEventListener('hashchange', follow);
  }, []);
  return [selection, setSelection];
}

/** The key or folder in the address. "": none. null: the address is of another screen. */
function namedKey(): string | null {
  const route = parseRoute(location.hash);
  return route.screen === 'cluster' && route.tab === 'data' ? (route.key ?? '') : null;
}

function placeOf(key: string): KeySelection {
  return {
    prefix: keyFolderOf(key, ROUTE_DELIMITER),
    selected: key === '' || key.endsWith(ROUTE_DELIMITER) ? null : { kind: 'key', name: key },
  };
}

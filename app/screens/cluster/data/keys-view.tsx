/** The keys of a cluster in folders, or those that a search finds, and the selected key. */
import { KeyRound } from 'lucide-react';
import { useState } from 'react';
import { keyBytes } from '../../../../electron/contract/key-text.ts';
import { useRouteQuery } from '../../../route/router.ts';
import { Busy } from '../../../ui/busy.tsx';
import { DeleteDialog, type DeleteTarget } from './delete-dialog.tsx';
import { delimiters, folderOf, parentOf } from './folders.ts';
import { KeyDetail } from './key-detail.tsx';
import { KeyList, nameOf } from './key-list.tsx';
import { KeysBar } from './keys-bar.tsx';
import { KeysFoot } from './keys-foot.tsx';
import { type Source, SourceNotices } from './no-majority.tsx';
import { NothingSelected, Panes } from './panes.tsx';
import { readAgain } from './read-again.ts';
import { isLatest } from './reading.ts';
import { type Selected, useKeySelection } from './use-key-selection.ts';
import { isSearch, noSearch, type Search, useKeys } from './use-keys.ts';
import { useSettled } from './use-settled.ts';
import { WriteDialog, type WriteTarget } from './write-dialog.tsx';

type Open = { kind: 'write'; target: WriteTarget } | { kind: 'delete'; target: DeleteTarget } | null;

export function KeysView(source: Source) {
  const { clusterId, name: clusterName } = source.cluster;
  const [{ prefix, selected }, setSelection] = useKeySelection(clusterId);
  const [delimiter, setDelimiter] = useState<string | null>(delimiters[0]);
  const [revision, setRevision] = useState<number | null>(null);
  const [typedSearch, setSearch] = useState(noSearch);
  // The palette leads here with "?deleted".
  const isLinked = useRouteQuery() === 'deleted';
  const [wasLinked, setWasLinked] = useState(false);
  if (isLinked !== wasLinked) setWasLinked(isLinked);
  if (isLinked && !wasLinked) setSearch({ ...noSearch, deleted: true });
  const [open, setOpen] = useState<Open>(null);
  const reading = { asKnownBy: source.asKnownBy, revision };
  const typed = useSettled(prefix, 150);
  const asked = keyBytes(typed) === null ? '' : typed;
  const settled = useSettled(typedSearch, 250);
  const search = keyBytes(settled.text) === null ? noSearch : settled;
  const keys = useKeys({ clusterId, prefix: asked, delimiter, ...reading }, search);
  const shown = useSettled(selected, 80);
  const select = (selected: Selected | null) => setSelection({ prefix, selected });
  const goTo = (to: string) => setSelection({ prefix: to, selected: null });
  const about = { clusterId, clusterName };
  const list = (
    <>
      <SourceNotices {...source} error={keys.error} onAgain={readAgain} />
      {keys.read === null && keys.error === null && <Busy className="p-4">Reading the keys…</Busy>}
      {keys.read !== null && keys.entries.length === 0 && !keys.hasMore && (
        <p className="p-4 text-dim">{nothingText(asked, search)}</p>
      )}
      {/* Rendered even if empty, so that it keeps the focus between folders. */}
      {(keys.error === null || keys.entries.length > 0) && (
        <KeyList
          entries={keys.entries}
          subject={JSON.stringify([asked, search])}
          within={folderOf(asked, delimiter)}
          selected={selected?.name ?? null}
          onSelect={(entry) => select({ kind: entry.kind, name: nameOf(entry) })}
          onOpen={goTo}
          onLeave={() => {
            const left = { kind: 'folder', name: folderOf(prefix, delimiter) } as const;
            setSelection({ prefix: parentOf(prefix, delimiter), selected: left });
          }}
          onNearEnd={keys.more}
        />
      )}
      <KeysFoot keys={keys} />
    </>
  );
  const detail =
    shown?.kind === 'key' ? (
      <KeyDetail
        key={`${shown.name} ${JSON.stringify(reading)}`}
        cluster={about}
        reading={reading}
        name={shown.name}
        onEdit={(seen) => setOpen({ kind: 'write', target: { ...about, ...seen } })}
        onDelete={(seen) => setOpen({ kind: 'delete', target: { ...about, ...seen } })}
      />
    ) : (
      <NothingSelected icon={KeyRound}>Select a key to see its value and its earlier versions.</NothingSelected>
    );
  return (
    <>
      <KeysBar
        {...{ prefix, delimiter, revision }}
        search={typedSearch}
        mayChange={isLatest(reading)}
        onPrefix={goTo}
        onSearch={setSearch}
        onDelimiter={setDelimiter}
        onRevision={setRevision}
        onNew={() => setOpen({ kind: 'write', target: { ...about, key: folderOf(asked, delimiter), seen: null } })}
      />
      <Panes list={list} detail={detail} />
      {open?.kind === 'write' && (
        <WriteDialog
          target={open.target}
          onClose={() => setOpen(null)}
          onWritten={(key) => {
            setOpen(null);
            const isNew = open.target.seen === null;
            if (isNew) setSearch(noSearch);
            setSelection({ prefix: isNew ? folderOf(key, delimiter) : prefix, selected: { kind: 'key', name: key } });
          }}
        />
      )}
      {/* The key stays selected, so that it can be brought back. */}
      {open?.kind === 'delete' && <DeleteDialog target={open.target} onClose={() => setOpen(null)} />}
    </>
  );
}

function nothingText(prefix: string, search: Search): string {
  if (search.deleted) return 'No such deleted key is in the history. What was compacted is only in backups.';
  if (isSearch(search)) return 'No key matches.';
  return prefix === '' ? 'This cluster has no keys yet.' : 'No key starts with this.';
}

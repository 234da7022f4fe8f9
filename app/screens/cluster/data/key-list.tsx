/** The list of keys and folders. Right or Enter opens a folder, Left or Backspace leaves it. */
import { Folder, KeyRound, Trash2 } from 'lucide-react';
import { useCallback, useMemo } from 'react';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { KeyEntry } from '../../../../electron/contract/keys/kv.ts';
import { cn } from '../../../ui/class-names.ts';
import { formatCount } from '../../../words/format.ts';
import { KeyRowName } from './panes.tsx';
import { VirtualList } from './virtual-list.tsx';

/** The next page is asked for this many rows before the end. */
const AHEAD = 200;

export function KeyList(props: {
  entries: readonly KeyEntry[];
  /** What was asked for. A change scrolls to the top. */
  subject: string;
  /** The common start of all names. It is not shown. */
  within: string;
  selected: string | null;
  onSelect: (entry: KeyEntry) => void;
  onOpen: (prefix: string) => void;
  onLeave: () => void;
  /** Called when the end of the list is nearly visible. */
  onNearEnd: () => void;
}) {
  const { entries, within, selected, onNearEnd } = props;
  const count = entries.length;
  const at = useMemo(
    () => (selected === null ? -1 : entries.findIndex((entry) => keyEntryName(entry) === selected)),
    [entries, selected],
  );
  const onRange = useCallback(
    (_first: number, end: number) => {
      if (end >= count - AHEAD) onNearEnd();
    },
    [count, onNearEnd],
  );
  const choose = (entry: KeyEntry | undefined, opens: boolean) => {
    if (entry?.kind === 'folder' && opens) props.onOpen(entry.prefix);
    else if (entry !== undefined) props.onSelect(entry);
  };
  const onKey = (key: string) => {
    if (key === 'ArrowLeft' || key === 'Backspace') props.onLeave();
    else if ((key === 'Enter' || key === 'ArrowRight') && entries[at]?.kind === 'folder') choose(entries[at], true);
    else return false;
    return true;
  };
  return (
    <VirtualList
      label="Keys"
      testId="key-list"
      {...{ count, onRange, onKey }}
      subject={props.subject}
      selected={at}
      selectedId={selected}
      onSelect={(index) => choose(entries[index], false)}
      onClick={(index) => choose(entries[index], true)}
      renderRow={(index) => entries[index] && <Row entry={entries[index]} within={within} />}
    />
  );
}

function Row({ entry, within }: { entry: KeyEntry; within: string }) {
  const isDeleted = entry.kind === 'key' && entry.version === 0;
  const Icon = entry.kind === 'folder' ? Folder : isDeleted ? Trash2 : KeyRound;
  return (
    <>
      <Icon aria-hidden className={cn('size-3.5 shrink-0', entry.kind === 'folder' ? 'text-accent' : 'text-faint')} />
      <KeyRowName text={keyEntryName(entry).slice(within.length) || keyEntryName(entry)} />
      <span className="shrink-0 text-xs text-faint">
        {entry.kind === 'folder'
          ? pluralizeWithCommas(entry.keys, 'key')
          : `${isDeleted ? 'deleted at ' : ''}revision ${formatCount(entry.modRevision)}`}
      </span>
    </>
  );
}

export function keyEntryName(entry: KeyEntry): string {
  return entry.kind === 'folder' ? entry.prefix : entry.key;
}

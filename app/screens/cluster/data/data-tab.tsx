/**
 * The keys of a cluster, grouped into folders by prefix, and the value of the selected key. All of it is read at one
 * revision: from the whole cluster or, if no majority answers, from one node.
 */
import { KeyRound } from 'lucide-react';
import { useCallback, useState } from 'react';
import { keyBytes } from '../../../../electron/contract/key-text.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { DeleteDialog, type DeleteTarget } from './delete-dialog.tsx';
import { delimiters, folderOf, parentOf } from './folders.ts';
import { KeyDetail } from './key-detail.tsx';
import { KeyList, nameOf } from './key-list.tsx';
import { KeysBar } from './keys-bar.tsx';
import { KeysFoot } from './keys-foot.tsx';
import { KeysNotices } from './keys-notices.tsx';
import { isLatest, latest, type Reading } from './reading.ts';
import { type Selected, useKeySelection } from './use-key-selection.ts';
import { useKeys } from './use-keys.ts';
import { useSettled } from './use-settled.ts';
import { WriteDialog, type WriteTarget } from './write-dialog.tsx';

type Open = { kind: 'write'; target: WriteTarget } | { kind: 'delete'; target: DeleteTarget } | null;

export function DataTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId, name: clusterName } = cluster;
  const [{ prefix, selected }, setSelection] = useKeySelection(clusterId);
  const [delimiter, setDelimiter] = useState<string | null>(delimiters[0]);
  const [reading, setReading] = useState<Reading>(latest);
  const [occasion, setOccasion] = useState(0);
  const [open, setOpen] = useState<Open>(null);
  const again = useCallback(() => setOccasion((before) => before + 1), []);
  const typed = useSettled(prefix, 150);
  const asked = keyBytes(typed) === null ? '' : typed;
  const keys = useKeys({ clusterId, prefix: asked, delimiter, ...reading }, occasion);
  const shown = useSettled(selected, 80);
  const select = (selected: Selected | null) => setSelection({ prefix, selected });
  const goTo = (to: string) => setSelection({ prefix: to, selected: null });
  const about = { clusterId, clusterName };
  return (
    <div className="grid h-[max(460px,calc(100vh-152px))] grid-rows-[auto_minmax(0,1fr)] gap-3">
      <KeysBar
        nodes={cluster.nodes}
        {...{ prefix, delimiter, reading }}
        onPrefix={goTo}
        onDelimiter={setDelimiter}
        onReading={setReading}
        onNew={() => setOpen({ kind: 'write', target: { ...about, key: folderOf(asked, delimiter), seen: null } })}
      />
      <div className="grid min-h-0 grid-cols-[minmax(320px,2fr)_minmax(0,3fr)] gap-3.5">
        <div className="surface flex min-h-0 flex-col overflow-hidden">
          <KeysNotices {...{ cluster, keys, reading }} prefix={asked} onReading={setReading} onAgain={again} />
          {/* Rendered even if empty, so that it keeps the focus between folders. */}
          {(keys.failure === null || keys.entries.length > 0) && (
            <KeyList
              entries={keys.entries}
              prefix={asked}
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
          {keys.first !== null && <KeysFoot keys={keys} onAgain={again} />}
        </div>
        <div className="surface flex min-h-0 flex-col overflow-hidden">
          {shown?.kind === 'key' ? (
            <KeyDetail
              key={`${shown.name} ${JSON.stringify(reading)}`}
              {...{ clusterId, reading, occasion }}
              name={shown.name}
              onEdit={(seen) => setOpen({ kind: 'write', target: { ...about, ...seen } })}
              onDelete={(seen) => setOpen({ kind: 'delete', target: { ...about, ...seen } })}
            />
          ) : (
            <div className="m-auto grid justify-items-center gap-2 p-6 text-center text-faint">
              <KeyRound aria-hidden className="size-6" />
              <p>Select a key to see{isLatest(reading) && ', edit or delete'} its value.</p>
            </div>
          )}
        </div>
      </div>
      {open?.kind === 'write' && (
        <WriteDialog
          target={open.target}
          onClose={() => setOpen(null)}
          onWritten={(key) => {
            setOpen(null);
            const isNew = open.target.seen === null;
            setSelection({ prefix: isNew ? folderOf(key, delimiter) : prefix, selected: { kind: 'key', name: key } });
            again();
          }}
        />
      )}
      {open?.kind === 'delete' && (
        <DeleteDialog
          target={open.target}
          onClose={() => setOpen(null)}
          onDeleted={() => {
            setOpen(null);
            select(null);
            again();
          }}
        />
      )}
    </div>
  );
}

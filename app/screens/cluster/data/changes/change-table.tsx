import { Undo2 } from 'lucide-react';
import type { ReactNode } from 'react';
import type { ListedChange } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import {
  byText,
  changedKeysText,
  changeText,
  NOT_RECORDED,
  whyText,
} from '../../../../../electron/contract/change-list.ts';
import type { Columns } from '../../../../../electron/contract/tables.ts';
import { linkToKey } from '../../../../route/data-places.ts';
import { Button } from '../../../../ui/button.tsx';
import { cn } from '../../../../ui/class-names.ts';
import { Table } from '../../../../ui/table.tsx';
import { formatCount, formatMoment } from '../../../../words/format.ts';
import { RowName } from '../panes.tsx';

/** One row for each revision. `onUndo` null: nothing can be changed here. */
export function ChangeTable(props: {
  clusterId: string;
  changes: readonly ListedChange[];
  onUndo: ((revision: number) => void) | null;
}) {
  const { onUndo } = props;
  return (
    <Table
      data-testid="changes"
      rows={props.changes}
      columns={columnsOf(props.clusterId)}
      classes={{
        time: 'w-0 whitespace-nowrap text-dim',
        change: 'w-0 whitespace-nowrap',
        keys: 'w-1/2 max-w-0',
        by: 'w-1/2 max-w-0',
        revision: 'w-0 text-dim',
      }}
      figures={['revision']}
      keyOf={(one) => String(one.revision)}
      renderActions={({ revision }) => (
        <Button
          needsEngine
          size="sm"
          disabled={onUndo === null}
          aria-label={`Undo revision ${formatCount(revision)}…`}
          onClick={() => onUndo?.(revision)}
        >
          <Undo2 aria-hidden className="size-3.5" /> Undo…
        </Button>
      )}
    />
  );
}

function columnsOf(clusterId: string): Columns<ListedChange, ReactNode> {
  return {
    time: ({ stamp }) => (stamp ? formatMoment(stamp.atUnixMs) : <span className="text-faint">{NOT_RECORDED}</span>),
    change: (one) => (
      <span className={cn(one.deletes > 0 && 'text-bad', one.puts + one.deletes > 1 && 'font-semibold')}>
        {changeText(one)}
      </span>
    ),
    keys: (one) => (
      <a className="flex hover:underline" href={linkToKey(clusterId, one.isOneKey ? one.prefix : folderOf(one))}>
        <RowName text={changedKeysText(one)} />
      </a>
    ),
    by: ({ stamp }) => (
      <p className="truncate" title={stamp === null ? undefined : `${byText(stamp)}\n${whyText(stamp)}`.trim()}>
        {stamp && byText(stamp)}
        {whyText(stamp) !== '' && <q className="block truncate text-xs text-dim">{whyText(stamp)}</q>}
      </p>
    ),
    revision: (one) => formatCount(one.revision),
  };
}

const folderOf = ({ prefix }: ListedChange) => prefix.slice(0, prefix.lastIndexOf('/') + 1);

/** "Revision 341 deleted 3,000 keys: config/…, at 2026-01-31 14:02:11 by api at 10.0.0.7." */
export function ChangeSentence({ change }: { change: ListedChange }) {
  const { stamp } = change;
  return (
    <span className="[overflow-wrap:anywhere]">
      Revision {formatCount(change.revision)} <b>{changeText(change)}</b> {!change.isOneKey && '('}
      <span className="font-mono text-xs">{changedKeysText(change).slice(0, 200)}</span>
      {!change.isOneKey && ')'}
      {stamp && (
        <>
          {' '}
          at <b className="whitespace-nowrap">{formatMoment(stamp.atUnixMs)}</b> by <b>{byText(stamp)}</b>
        </>
      )}
      {whyText(stamp) !== '' && (
        <>
          , <q>{whyText(stamp)}</q>
        </>
      )}
    </span>
  );
}

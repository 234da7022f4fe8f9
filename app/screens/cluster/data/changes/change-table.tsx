import type { ReactNode } from 'react';
import type { ListedKeyChange } from '../../../../../cluster-node/shared/contract/clients/key-changes.ts';
import {
  stampAuthorText,
  changedKeysText,
  describePutsAndDeletes,
  NOT_RECORDED_LABEL,
  stampReasonText,
} from '../../../../../electron/contract/keys/change-list.ts';
import type { TableColumns } from '../../../../../electron/contract/basics/table-columns.ts';
import { linkToKey } from '../../../../route/data-places.ts';
import { cn } from '../../../../ui/class-names.ts';
import { Table } from '../../../../ui/table.tsx';
import { formatCount, formatTimestamp } from '../../../../words/format.ts';
import { KeyRowName } from '../panes.tsx';
import { UndoRevisionButton, type UndoScope } from './undo-button.tsx';

/** One row for each revision. `isPartial`: a filter may hide later changes of the same keys. */
export function KeyChangeTable(props: { scope: UndoScope; changes: readonly ListedKeyChange[]; isPartial: boolean }) {
  const { scope, changes, isPartial } = props;
  // Only these changes can be undos: an undo always records a reason, unless the cluster records no stamps at all.
  const possibleUndos = changes.filter(({ stamp }) => stamp === null || stampReasonText(stamp) !== '');
  const mayBeUndone = ({ revision, prefix }: ListedKeyChange) =>
    isPartial ||
    possibleUndos.some(
      (later) => later.revision > revision && (later.prefix.startsWith(prefix) || prefix.startsWith(later.prefix)),
    );
  return (
    <Table
      data-testid="changes"
      rows={changes}
      columns={columnsOf(scope.clusterId)}
      classes={{
        time: 'w-0 whitespace-nowrap text-dim',
        change: 'w-0 whitespace-nowrap',
        keys: 'w-1/2 max-w-0',
        by: 'w-1/2 max-w-0',
        revision: 'w-0 text-dim',
      }}
      figures={['revision']}
      keyOf={(one) => String(one.revision)}
      renderActions={(one) => (
        <UndoRevisionButton scope={scope} revision={one.revision} mayBeUndone={mayBeUndone(one)} />
      )}
    />
  );
}

function columnsOf(clusterId: string): TableColumns<ListedKeyChange, ReactNode> {
  return {
    time: ({ stamp }) =>
      stamp ? formatTimestamp(stamp.atUnixMs) : <span className="text-faint">{NOT_RECORDED_LABEL}</span>,
    change: (one) => (
      <span className={cn(one.deletes > 0 && 'text-bad', one.puts + one.deletes > 1 && 'font-semibold')}>
        {describePutsAndDeletes(one)}
      </span>
    ),
    keys: (one) => (
      <a className="flex hover:underline" href={linkToKey(clusterId, one.isOneKey ? one.prefix : folderOf(one))}>
        <KeyRowName text={changedKeysText(one)} />
      </a>
    ),
    by: ({ stamp }) => (
      <p
        className="truncate"
        title={stamp === null ? undefined : `${stampAuthorText(stamp)}\n${stampReasonText(stamp)}`.trim()}
      >
        {stamp && stampAuthorText(stamp)}
        {stampReasonText(stamp) !== '' && <q className="block truncate text-xs text-dim">{stampReasonText(stamp)}</q>}
      </p>
    ),
    revision: (one) => formatCount(one.revision),
  };
}

const folderOf = ({ prefix }: ListedKeyChange) => prefix.slice(0, prefix.lastIndexOf('/') + 1);

/** "Revision 341 deleted 3,000 keys: config/…, at 2026-01-31 14:02:11 by api at 10.0.0.7." */
export function KeyChangeSummary({ change }: { change: ListedKeyChange }) {
  const { stamp } = change;
  return (
    <span className="[overflow-wrap:anywhere]">
      Revision {formatCount(change.revision)} <b>{describePutsAndDeletes(change)}</b> {!change.isOneKey && '('}
      <span className="font-mono text-xs">{changedKeysText(change).slice(0, 200)}</span>
      {!change.isOneKey && ')'}
      {stamp && (
        <>
          {' '}
          at <b className="whitespace-nowrap">{formatTimestamp(stamp.atUnixMs)}</b> by <b>{stampAuthorText(stamp)}</b>
        </>
      )}
      {stampReasonText(stamp) !== '' && (
        <>
          , <q>{stampReasonText(stamp)}</q>
        </>
      )}
    </span>
  );
}

/** Audit entries as a table. One row at a time can be expanded to show its commands. */

import { ChevronRight } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { type AuditEntry, auditResultOf } from '../../../electron/contract/state/audit.ts';
import { type Operation } from '../../../electron/contract/model/model.ts';
import type { TableColumns } from '../../../electron/contract/basics/table-columns.ts';
import { auditColumns } from '../../../electron/shared/tables.ts';
import { useCluster } from '../../live/fleet.ts';
import { isOperationRunning, useOperations } from '../../live/operations.ts';
import { Button } from '../../ui/button.tsx';
import { cn } from '../../ui/class-names.ts';
import { Table } from '../../ui/table.tsx';
import { formatDateTime } from '../../words/format.ts';
import { StepStateIcon } from '../operation-progress.tsx';
import { openChangeDialog } from '../requests.ts';
import { undoActionFor } from '../undo.ts';
import { AuditDetails } from './audit-details.tsx';

const classes = {
  when: 'text-dim',
  what: 'max-w-[520px] font-medium whitespace-normal',
  took: 'text-dim',
  who: 'whitespace-normal text-dim',
  why: 'max-w-60 whitespace-normal text-dim',
};

/** `entries`: newest first. `withTarget`: adds a column for the cluster or host. */
export function AuditTable({ entries, withTarget = false }: { entries: readonly AuditEntry[]; withTarget?: boolean }) {
  const [open, setOpen] = useState<string | null>(null);
  const columns = columnsOf(withTarget, open, setOpen);
  return (
    <div className="overflow-x-auto">
      <Table
        className="name whitespace-nowrap"
        rows={entries}
        columns={columns}
        classes={classes}
        keyOf={(one) => one.operationId}
        rowClass={() => 'align-top'}
        renderBelow={(one) => open === one.operationId && <AuditDetails entry={one} />}
      />
    </div>
  );
}

function columnsOf(
  withTarget: boolean,
  open: string | null,
  setOpen: (id: string | null) => void,
): TableColumns<AuditEntry, ReactNode> {
  const { target, who, why } = auditColumns;
  return {
    when: (one) => formatDateTime(one.startedAtUnixMs),
    what: (one) => <Title entry={one} isOpen={open === one.operationId} onOpen={setOpen} />,
    ...(withTarget && { target }),
    result: (one) => <Result {...one} />,
    took: (one) => (one.endedAtUnixMs === null ? '–' : formatDuration(one.endedAtUnixMs - one.startedAtUnixMs)),
    who,
    why,
  };
}

function Title({ entry, isOpen, onOpen }: { entry: AuditEntry; isOpen: boolean; onOpen: (id: string | null) => void }) {
  return (
    <>
      <button
        type="button"
        aria-expanded={isOpen}
        onClick={() => onOpen(isOpen ? null : entry.operationId)}
        className="flex w-full gap-1 rounded text-left hover:text-accent"
      >
        <ChevronRight
          aria-hidden
          className={cn('mt-0.5 size-3.5 shrink-0 text-faint transition-transform', isOpen && 'rotate-90')}
        />
        {entry.title}
      </button>
      {entry.outcome !== null && (
        <span className="ml-4.5 block text-xs font-normal whitespace-pre-line [overflow-wrap:anywhere] text-dim">
          {entry.outcome}
        </span>
      )}
    </>
  );
}

function Result(entry: AuditEntry) {
  const { operationId } = entry;
  const operations = useOperations();
  const [newest] = operations;
  const state = operations.some((each) => each.operationId === operationId && isOperationRunning(each))
    ? 'running'
    : auditResultOf(entry);
  return (
    <span className="flex items-center gap-1.5">
      <StepStateIcon state={state === 'cancelled' ? 'skipped' : state} />
      {state}
      {newest?.operationId === operationId && <UndoButton operation={newest} />}
    </span>
  );
}

function UndoButton({ operation }: { operation: Operation }) {
  const undo = undoActionFor(operation, useCluster(operation.clusterId ?? ''));
  return (
    undo && (
      <Button needs={undo.action} size="sm" onClick={() => openChangeDialog(undo.action)}>
        {undo.label}…
      </Button>
    )
  );
}

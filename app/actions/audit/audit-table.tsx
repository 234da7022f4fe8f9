/** Audit entries as a table. One row at a time can be expanded to show its commands. */
import { ChevronRight } from 'lucide-react';
import { Fragment, useState } from 'react';
import { formatDuration } from '../../../cluster-node/contract/wording.ts';
import type { AuditEntry } from '../../../electron/contract/audit.ts';
import { isRunning, useOperations } from '../../live/operations.ts';
import { cn } from '../../ui/class-names.ts';
import { TableHead } from '../../ui/table-head.tsx';
import { formatDateTime } from '../../words/format.ts';
import { StepMark } from '../operation-progress.tsx';
import { AuditDetails } from './audit-details.tsx';

const titles = ['when', 'what', 'result', 'took', 'who', 'why'] as const;

/** `entries`: newest first. `withTarget`: adds a column for the cluster or host. */
export function AuditTable({ entries, withTarget = false }: { entries: readonly AuditEntry[]; withTarget?: boolean }) {
  const [open, setOpen] = useState<string | null>(null);
  const shownTitles = withTarget ? [titles[0], titles[1], 'target', ...titles.slice(2)] : titles;
  return (
    <div className="overflow-x-auto">
      <table className="name w-full border-collapse text-left">
        <TableHead columns={shownTitles} />
        <tbody>
          {entries.map((entry) => (
            <Fragment key={entry.operationId}>
              <EntryRow
                entry={entry}
                withTarget={withTarget}
                isOpen={open === entry.operationId}
                onToggle={() => setOpen(open === entry.operationId ? null : entry.operationId)}
              />
              {open === entry.operationId && (
                <tr>
                  <td colSpan={shownTitles.length} className="pb-3 pl-5">
                    <AuditDetails entry={entry} />
                  </td>
                </tr>
              )}
            </Fragment>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function EntryRow(props: { entry: AuditEntry; withTarget: boolean; isOpen: boolean; onToggle: () => void }) {
  const { entry, isOpen } = props;
  const runs = useOperations().some((each) => each.operationId === entry.operationId && isRunning(each));
  const state = runs ? 'running' : entry.result;
  return (
    <tr className="border-t border-line align-top">
      <td className="py-2 pr-3 whitespace-nowrap text-dim">{formatDateTime(entry.startedAtUnixMs)}</td>
      <th scope="row" className="max-w-[520px] py-1.5 pr-3 font-medium">
        <button
          type="button"
          aria-expanded={isOpen}
          onClick={props.onToggle}
          className="flex w-full gap-1 rounded py-0.5 text-left hover:text-accent"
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
      </th>
      {props.withTarget && <td className="py-2 pr-3 whitespace-nowrap">{entry.cluster ?? entry.host ?? '–'}</td>}
      <td className="py-2 pr-3 whitespace-nowrap">
        <span className="inline-flex items-center gap-1.5">
          <StepMark state={state} />
          {state}
        </span>
      </td>
      <td className="py-2 pr-3 whitespace-nowrap text-dim">
        {entry.endedAtUnixMs === null ? '–' : formatDuration(entry.endedAtUnixMs - entry.startedAtUnixMs)}
      </td>
      <td className="py-2 pr-3 text-dim">{entry.who}</td>
      <td className="max-w-60 py-2 text-dim">{entry.why ?? '–'}</td>
    </tr>
  );
}

import type { ReactNode } from 'react';
import type { ClientTable } from '../../../../electron/contract/client-tables.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { TableHead } from '../../../ui/table-head.tsx';

const figures = new Set(['requests', 'received', 'sent', 'took', 'keys', 'size']);
/** Columns with texts that clients choose, which may be long. */
const names = new Set(['prefix', 'client', 'certificate', 'user']);

/** `empty` is shown in place of a table without rows. */
export function ListCard(props: { table: ClientTable; empty: string; aside?: ReactNode; className?: string }) {
  const { title, headers, rows, hasErrors = [] } = props.table;
  return (
    <Card title={title} aside={props.aside} className={props.className ?? ''}>
      {rows.length === 0 ? (
        <p className="py-1 text-faint">{props.empty}</p>
      ) : (
        <ScrollRegion label={`${title}, table`} className="overflow-x-auto">
          <table className="w-full border-collapse text-left">
            <TableHead columns={headers.map((header) => [header, placeOf(header)])} />
            <tbody>
              {rows.map((cells, row) => (
                <tr key={JSON.stringify(cells)} className="border-t border-line align-baseline">
                  {headers.map((header, at) => (
                    <Cell
                      key={header}
                      header={header}
                      text={cells[at] ?? ''}
                      isError={hasErrors[row] === true && at === headers.length - 1}
                    />
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </ScrollRegion>
      )}
    </Card>
  );
}

function Cell({ header, text, isError }: { header: string; text: string; isError: boolean }) {
  const wraps = names.has(header) || header === 'errors';
  return (
    <td
      className={cn(
        placeOf(header),
        wraps ? '[overflow-wrap:anywhere]' : 'whitespace-nowrap',
        wraps && 'min-w-28',
        header === 'certificate' && 'min-w-36',
        header === 'prefix' && 'font-mono text-xs',
        isError && 'text-bad',
      )}
    >
      {names.has(header) ? <bdi>{text}</bdi> : text}
    </td>
  );
}

function placeOf(header: string): string {
  return cn('py-1 pr-4 last:pr-0', figures.has(header) && 'text-right');
}

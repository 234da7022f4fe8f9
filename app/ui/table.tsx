import { type ComponentProps, Fragment, type ReactNode } from 'react';
import type { TableColumns } from '../../electron/contract/basics/table-columns.ts';
import { cn } from './class-names.ts';
import { UnknownValue } from './figures.tsx';
import { TableHead } from './table-head.tsx';

interface TableProps<Row> extends ComponentProps<'table'> {
  readonly rows: readonly Row[];
  /** The first column names its row. A cell that is null is unknown. */
  readonly columns: TableColumns<Row, ReactNode>;
  /** Classes of a column's cells, by its title. */
  readonly classes?: Readonly<Record<string, string>>;
  /** The titles of the columns that are aligned right. */
  readonly figures?: readonly string[];
  /** Needed if rows have controls and may move. */
  readonly keyOf?: (row: Row) => string;
  readonly rowClass?: (row: Row) => string | false;
  readonly renderActions?: (row: Row) => ReactNode;
  readonly renderBelow?: (row: Row) => ReactNode;
  readonly isBoxed?: boolean;
}

export function Table<Row>(props: TableProps<Row>) {
  const { rows, columns, classes, figures, keyOf, rowClass, renderActions, renderBelow, isBoxed, ...table } = props;
  const titles = Object.keys(columns);
  const placeOf = (title: string) =>
    cn('pr-4', isBoxed ? 'pl-3' : 'last:pr-0', figures?.includes(title) && 'text-right');
  const box = isBoxed && 'overflow-hidden rounded-lg border border-line bg-bg';
  return (
    <table {...table} className={cn('w-full border-collapse text-left', box, table.className)}>
      {table.children}
      <TableHead columns={titles.map((title) => [title, placeOf(title)])} withActions={renderActions !== undefined} />
      <tbody>
        {rows.map((row, index) => {
          const below = renderBelow?.(row);
          return (
            <Fragment key={keyOf?.(row) ?? index}>
              <tr className={cn('border-t border-line', rowClass?.(row))}>
                {titles.map((title, at) => {
                  const Cell = at === 0 ? 'th' : 'td';
                  const className = cn('py-1.5 font-normal', placeOf(title), classes?.[title]);
                  return (
                    <Cell key={title} scope={at === 0 ? 'row' : undefined} className={className}>
                      {columns[title]?.(row) ?? <UnknownValue />}
                    </Cell>
                  );
                })}
                {renderActions && (
                  <td className={cn('w-0 py-1 whitespace-nowrap', isBoxed && 'pr-3')}>
                    <span className="flex justify-end gap-1.5">{renderActions(row)}</span>
                  </td>
                )}
              </tr>
              {below && (
                <tr>
                  <td colSpan={titles.length} className="pb-3 pl-5">
                    {below}
                  </td>
                </tr>
              )}
            </Fragment>
          );
        })}
      </tbody>
    </table>
  );
}

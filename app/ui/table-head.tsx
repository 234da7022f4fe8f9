import { cn } from './class-names.ts';

/** A title, or a title with the classes of its cell and a tooltip. */
type Column = string | readonly [title: string, className: string, tooltip?: string];

/** The titles of a table's columns. `className` is for each cell. `withActions` adds a last column for buttons. */
export function TableHead(props: { columns: readonly Column[]; className?: string; withActions?: boolean }) {
  const columns = props.columns.map((column) => (typeof column === 'string' ? [column] : column));
  return (
    <thead className="text-xs text-faint">
      <tr>
        {columns.map(([title, className, tooltip]) => (
          <th
            key={title}
            title={tooltip}
            scope="col"
            className={cn('py-1 pr-3 font-medium', props.className, className)}
          >
            {title}
          </th>
        ))}
        {props.withActions && (
          <th scope="col">
            <span className="sr-only">actions</span>
          </th>
        )}
      </tr>
    </thead>
  );
}

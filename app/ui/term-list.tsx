import { Fragment, type ReactNode } from 'react';
import { cn } from './class-names.ts';

export type TermRow = readonly [term: string, value: ReactNode];

/** Terms with their values beside them. A term without a value is left out. */
export function TermList({ rows, className }: { rows: readonly TermRow[]; className?: string }) {
  return (
    <dl className={cn('grid grid-cols-[max-content_minmax(0,1fr)] gap-x-3 gap-y-1', className)}>
      {rows.map(
        ([term, value]) =>
          value && (
            <Fragment key={term}>
              <dt className="text-faint">{term}</dt>
              <dd className="[overflow-wrap:anywhere]">{value}</dd>
            </Fragment>
          ),
      )}
    </dl>
  );
}

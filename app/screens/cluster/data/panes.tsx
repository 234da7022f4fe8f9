/** The parts that all views of the tab are built from. */
import type { LucideIcon } from 'lucide-react';
import type { ReactNode } from 'react';
import { cn } from '../../../ui/class-names.ts';
import type { TermRow } from '../../../ui/term-list.tsx';

const widths = {
  narrow: 'grid-cols-[minmax(320px,2fr)_minmax(0,3fr)]',
  half: 'grid-cols-2',
  wide: 'grid-cols-[minmax(0,3fr)_minmax(0,2fr)]',
};

/** A list, and beside it what is selected. */
export function ListDetailPanes(props: { list: ReactNode; detail: ReactNode; listWidth?: keyof typeof widths }) {
  const { list, detail, listWidth = 'narrow' } = props;
  return (
    <div className={cn('grid min-h-0 flex-1 grid-rows-[minmax(0,1fr)] gap-3.5', widths[listWidth])}>
      <div className="surface flex min-h-0 flex-col overflow-hidden">{list}</div>
      <div className="surface flex min-h-0 flex-col overflow-hidden">{detail}</div>
    </div>
  );
}

export function NothingSelected({ icon: Icon, children }: { icon: LucideIcon; children: ReactNode }) {
  return (
    <div className="m-auto grid max-w-md justify-items-center gap-2 p-6 text-center text-faint">
      <Icon aria-hidden className="size-6" />
      <p>{children}</p>
    </div>
  );
}

export function PaneFooter({ children }: { children: ReactNode }) {
  return (
    <footer className="mt-auto flex h-9 shrink-0 items-center gap-2 border-t border-line pr-1.5 pl-3 text-xs text-faint">
      {children}
    </footer>
  );
}

/** Longer text takes long to lay out, and no row shows it. */
const ROW_CHARACTERS = 300;

/** A key in a row. */
export function KeyRowName({ text }: { text: string }) {
  return (
    <span dir="ltr" className="min-w-0 flex-1 overflow-hidden font-mono text-xs text-ellipsis whitespace-pre">
      {text.slice(0, ROW_CHARACTERS)}
    </span>
  );
}

export function PropertyList({ facts }: { facts: readonly TermRow[] }) {
  return (
    <dl className="flex flex-wrap gap-x-6 gap-y-1.5">
      {facts.map(([term, value]) => (
        <div key={term}>
          <dt className="text-xs text-faint">{term}</dt>
          <dd className="font-medium">{value}</dd>
        </div>
      ))}
    </dl>
  );
}

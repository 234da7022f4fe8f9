import type { ReactNode } from 'react';
import { cn } from './class-names.ts';
import { Help } from './help.tsx';

/** A titled panel. `help` explains it on demand. `aside` is shown at the right of the title: buttons, legend, period. */
export function Card(props: {
  title: string;
  help?: ReactNode;
  aside?: ReactNode;
  className?: string;
  children: ReactNode;
  testId?: string;
}) {
  return (
    <section
      className={cn('surface min-w-0 px-3.5 pt-2.5 pb-3', props.className)}
      aria-label={props.title}
      data-testid={props.testId}
    >
      <header className="mb-1.5 flex items-center gap-1">
        <h2 className="font-semibold">{props.title}</h2>
        {props.help !== undefined && <Help>{props.help}</Help>}
        {props.aside !== undefined && <div className="ml-auto pl-2 text-faint">{props.aside}</div>}
      </header>
      {props.children}
    </section>
  );
}

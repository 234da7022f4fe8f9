import type { ReactNode } from 'react';
import { cn } from '../ui/class-names.ts';
import { timeAxisMargins } from './chart-context.ts';

/** A row on the time axis. */
export function TimelineLane(props: { name: string; about: string; testId?: string; children: ReactNode }) {
  return (
    <figure
      aria-label={props.about}
      data-testid={props.testId}
      className={cn('relative mb-1 shrink-0', timeAxisMargins)}
    >
      <figcaption title={props.about} className="name absolute right-full w-20 truncate text-xs/5 text-dim">
        {props.name}
      </figcaption>
      {props.children}
    </figure>
  );
}

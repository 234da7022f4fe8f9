import type { ReactNode } from 'react';
import { cn } from '../ui/class-names.ts';
import { onAxis } from './chart-context.ts';

/** A row on the time axis. Its name stands where charts have their value axis. */
export function Lane(props: { name: string; about: string; testId?: string; children: ReactNode }) {
  return (
    <figure aria-label={props.about} data-testid={props.testId} className={cn('relative mb-1 shrink-0', onAxis)}>
      <figcaption
        title={props.about}
        className="name absolute top-1/2 right-full w-14 -translate-y-1/2 truncate pr-1.5 text-right text-2xs text-dim"
      >
        {props.name}
      </figcaption>
      {props.children}
    </figure>
  );
}

import type { ComponentProps } from 'react';
import { cn } from './class-names.ts';

/** A link within a text. */
export function Link({ className, children, ...link }: ComponentProps<'a'>) {
  return (
    <a className={cn('text-accent underline', className)} {...link}>
      {children}
    </a>
  );
}

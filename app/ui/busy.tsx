import { Loader } from 'lucide-react';
import type { ReactNode } from 'react';
import { cn } from './class-names.ts';

/** Shows that a request is running. Screen readers announce it. */
export function BusyIndicator({ className, children }: { className?: string; children: ReactNode }) {
  return (
    <output className={cn('flex items-center gap-2 text-dim', className)}>
      <Loader aria-hidden className="size-4 animate-spin" />
      <span>{children}</span>
    </output>
  );
}

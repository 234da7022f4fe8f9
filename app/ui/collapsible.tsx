import { ChevronRight } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { Button } from './button.tsx';
import { cn } from './class-names.ts';

/** Content that is hidden until its title is clicked. */
export function Collapsible(props: { title: ReactNode; testId?: string; startsOpen?: boolean; children: ReactNode }) {
  const { title, testId, startsOpen = false, children } = props;
  const [open, setOpen] = useState(startsOpen);
  return (
    <div>
      <Button
        variant="ghost"
        size="sm"
        className="-ml-2"
        aria-expanded={open}
        data-testid={testId}
        onClick={() => setOpen(!open)}
      >
        <ChevronRight aria-hidden className={cn('size-3.5 transition-transform', open && 'rotate-90')} />
        {title}
      </Button>
      {open && <div className="mt-1">{children}</div>}
    </div>
  );
}

import { Popover } from '@base-ui/react/popover';
import { Info } from 'lucide-react';
import type { ReactNode } from 'react';
import { cn } from './class-names.ts';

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

/** An icon that shows an explanation on hover, click or Enter. The explanation may contain links. */
function Help({ children }: { children: ReactNode }) {
  return (
    <Popover.Root>
      <Popover.Trigger
        openOnHover
        delay={150}
        aria-label="Help"
        className="inline-grid size-6 shrink-0 place-items-center align-middle text-faint hover:text-text"
      >
        <Info aria-hidden className="size-3.5" />
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Positioner sideOffset={4} className="z-50">
          <Popover.Popup
            aria-label="Help"
            className="name max-h-[70vh] max-w-md overflow-y-auto rounded-md border border-edge bg-panel px-3 py-2 shadow-lg shadow-black/30 outline-none"
          >
            {children}
          </Popover.Popup>
        </Popover.Positioner>
      </Popover.Portal>
    </Popover.Root>
  );
}

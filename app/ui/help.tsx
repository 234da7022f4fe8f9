import { Popover } from '@base-ui/react/popover';
import { Info } from 'lucide-react';
import type { ReactNode } from 'react';

/** An icon that shows an explanation on hover, click or Enter. The explanation may contain links. */
export function Help({ children }: { children: ReactNode }) {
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

/** The open terminals, shown below every screen. */
import { Maximize2, Minimize2, SquareTerminal, X } from 'lucide-react';
import { lazy, Suspense, useState } from 'react';
import { useStore } from '../state/store.ts';
import { Button } from '../ui/button.tsx';
import { cn } from '../ui/class-names.ts';
import { IconActionButton } from '../ui/icon-action.tsx';
import { closeTerminal, openTerminals, showTerminal } from './open-terminals.ts';

const HostTerminal = lazy(() => import('./host-terminal.tsx'));

export function TerminalDock() {
  const { tabs, shown } = useStore(openTerminals);
  const [isTall, setTall] = useState(false);
  if (tabs.length === 0) return null;
  return (
    <section
      aria-label="Terminals"
      data-testid="terminal-dock"
      className={cn('flex shrink-0 flex-col border-t border-edge bg-panel', isTall ? 'h-[75vh]' : 'h-[38vh]')}
    >
      <header data-terminal-tabs className="flex h-9 items-center gap-1 border-b border-line px-2">
        {tabs.map(({ key, host }) => (
          <span key={key} className={cn('flex items-center rounded-md', key === shown && 'bg-raise')}>
            <Button variant="ghost" size="sm" aria-pressed={key === shown} onClick={() => showTerminal(key)}>
              <SquareTerminal aria-hidden className="size-3.5" /> {host}
            </Button>
            <IconActionButton icon={X} label={`Close the terminal on ${host}`} onClick={() => closeTerminal(key)} />
          </span>
        ))}
        <span className="mr-1 ml-auto text-xs text-faint">Shift+F6 leaves the terminal</span>
        <IconActionButton
          icon={isTall ? Minimize2 : Maximize2}
          label={isTall ? 'Make the terminals smaller' : 'Make the terminals larger'}
          onClick={() => setTall(!isTall)}
        />
      </header>
      {tabs.map(({ key, hostId }) => (
        <div key={key} hidden={key !== shown} className="min-h-0 flex-1">
          <Suspense fallback={<p className="px-3 py-2 text-xs text-dim">Loading…</p>}>
            <HostTerminal hostId={hostId} onClose={() => closeTerminal(key)} />
          </Suspense>
        </div>
      ))}
    </section>
  );
}

/** The command palette: finds screens and actions by a few letters. */
import * as z from 'zod';
import { Autocomplete } from '@base-ui/react/autocomplete';
import { Dialog } from '@base-ui/react/dialog';
import { ArrowRight, Search, Zap } from 'lucide-react';
import { useCallback, useEffect, useMemo, useState } from 'react';
import type { AvailableAction } from '../../../electron/contract/actions.ts';
import { fleetStore } from '../../live/fleet.ts';
import { engine } from '../../state/connection.ts';
import { persistedStore } from '../../state/preferences.ts';
import { takeTypedAhead } from '../keys.ts';
import { paletteEntries, type AvailableActionsLookup, type PaletteEntry } from './entries.ts';
import { fuzzySearch } from './search.ts';

const SHOWN = 40;

/** Opens when the engine has listed the possible actions. What is typed before that is kept (keys.ts). */
export function CommandPalette({ onClose }: { onClose: () => void }) {
  const [offersOf, setOffersOf] = useState<AvailableActionsLookup | null>(null);
  useEffect(() => void offersNow((offers) => setOffersOf(() => offers)), []);
  return offersOf === null ? null : <OpenPalette offersOf={offersOf} onClose={onClose} />;
}

function OpenPalette({ offersOf, onClose }: { offersOf: AvailableActionsLookup; onClose: () => void }) {
  const all = useMemo(() => paletteEntries(fleetStore.get() ?? { clusters: [], hosts: [] }, offersOf), [offersOf]);
  // Actions that the engine lists late come last. If they moved the others while typing, Enter could select the wrong one.
  const [entries] = useState(all);
  const [recent] = useState(recentEntries.get);
  const [query, setQuery] = useState('');
  // A ref callback runs before the first paint, so no typed character is lost.
  const begin = useCallback((input: HTMLInputElement | null) => {
    if (input === null) return;
    input.focus();
    setQuery(takeTypedAhead());
  }, []);
  const [chosen, setChosen] = useState<PaletteEntry | null>(null);
  const found = useMemo(() => {
    const early = new Set(entries.map(({ id }) => id));
    const late = all.filter(({ id }) => !early.has(id));
    return [entries, late].flatMap((some) => fuzzySearch(some, { query, recent, limit: SHOWN }));
  }, [all, entries, query, recent]);
  return (
    <Dialog.Root
      open={chosen === null}
      onOpenChange={(open) => !open && onClose()}
      onOpenChangeComplete={(open) => {
        if (open || chosen === null) return;
        onClose();
        // Only after closing. The closing palette would otherwise take the focus from the dialog that the entry opens.
        chosen.run();
      }}
    >
      <Dialog.Portal>
        <Dialog.Backdrop className="fixed inset-0 z-40 bg-shade" />
        <Dialog.Popup
          aria-label="Search screens and actions"
          data-testid="palette"
          className="fixed top-[12vh] left-1/2 z-50 flex max-h-[60vh] w-[620px] max-w-[calc(100vw-48px)] -translate-x-1/2 flex-col overflow-hidden rounded-xl border border-edge/70 bg-panel shadow-2xl shadow-black/40 outline-none"
        >
          <Autocomplete.Root
            open
            inline
            mode="none"
            items={found}
            itemToStringValue={(entry: PaletteEntry) => entry.title}
            autoHighlight="always"
            keepHighlight
            value={query}
            onValueChange={(value, { reason }) => reason !== 'item-press' && setQuery(value)}
          >
            <div className="flex items-center gap-2.5 border-b border-line px-4">
              <Search aria-hidden className="size-4 shrink-0 text-faint" />
              <Autocomplete.Input
                ref={begin}
                aria-label="Search screens and actions"
                placeholder="Search for a cluster, screen or action…"
                className="h-12 w-full bg-transparent text-base outline-none placeholder:text-faint"
              />
            </div>
            <Autocomplete.Empty className="px-4 not-empty:py-6 text-dim">Nothing found.</Autocomplete.Empty>
            <Autocomplete.List className="min-h-0 overflow-y-auto p-1.5 empty:hidden">
              {(entry: PaletteEntry) => (
                <Autocomplete.Item
                  key={entry.id}
                  value={entry}
                  onClick={() => {
                    rememberEntry(entry.id);
                    setChosen(entry);
                  }}
                  className="flex cursor-default items-center gap-2.5 rounded-md px-2.5 py-1.5 outline-none select-none data-highlighted:bg-raise"
                >
                  <Mark kind={entry.kind} />
                  <span className="truncate">{entry.title}</span>
                  <span className="ml-auto truncate text-xs text-faint">
                    {query === '' && recent.includes(entry.id) ? 'recent' : entry.about}
                  </span>
                </Autocomplete.Item>
              )}
            </Autocomplete.List>
          </Autocomplete.Root>
          <p className="border-t border-line px-4 py-2 text-xs text-faint">
            Actions open a dialog first. Nothing runs immediately.
          </p>
        </Dialog.Popup>
      </Dialog.Portal>
    </Dialog.Root>
  );
}

function Mark({ kind }: { kind: PaletteEntry['kind'] }) {
  const Icon = kind === 'go' ? ArrowRight : Zap;
  return <Icon aria-hidden className="size-3.5 shrink-0 text-faint" />;
}

/** Without an answer by then, the palette opens without actions. */
const PATIENCE_MS = 500;

/** Calls `tell` with the actions that the engine offers for each cluster, and again after each late response. */
async function offersNow(tell: (offersOf: AvailableActionsLookup) => void): Promise<void> {
  const offers = new Map<string, readonly AvailableAction[]>();
  const tellKnown = () => tell((clusterId) => offers.get(clusterId) ?? []);
  let isLate = false;
  const asked = (fleetStore.get()?.clusters ?? []).map(async ({ clusterId }) => {
    offers.set(clusterId, await engine().actions.offers({ clusterId }));
    if (isLate) tellKnown();
  });
  await Promise.race([Promise.allSettled(asked), new Promise((resolve) => setTimeout(resolve, PATIENCE_MS))]);
  isLate = true;
  tellKnown();
}

const MAX_RECENT = 8;

/** The ids of the last selected entries, newest first. */
const recentEntries = persistedStore('recent', z.array(z.string()), []);

function rememberEntry(id: string): void {
  recentEntries.set([...new Set([id, ...recentEntries.get()])].slice(0, MAX_RECENT));
}

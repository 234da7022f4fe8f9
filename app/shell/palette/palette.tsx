/** The command palette: finds screens and actions by a few letters. */
import * as z from 'zod';
import { Autocomplete } from '@base-ui/react/autocomplete';
import { Dialog } from '@base-ui/react/dialog';
import { ArrowRight, Search, Zap } from 'lucide-react';
import { useEffect, useMemo, useState } from 'react';
import type { ChangeOffer } from '../../../electron/contract/change-kinds.ts';
import { fleetStore } from '../../live/fleet.ts';
import { engineClient } from '../../state/connection.ts';
import { persistedStore } from '../../state/preferences.ts';
import { paletteEntries, type PaletteEntry } from './entries.ts';
import { fuzzySearch } from './search.ts';

const SHOWN = 40;

/** Focuses the input on mount. The dialog would do so a frame later, and anything typed until then would be lost. */
const focusAtOnce = (input: HTMLInputElement | null) => input?.focus();

export function CommandPalette({ onClose }: { onClose: () => void }) {
  const groups = useEntryGroups();
  const [recent] = useState(recentEntries.get);
  const [query, setQuery] = useState('');
  const found = useMemo(
    () => groups.flatMap((entries) => fuzzySearch(entries, { query, recent, limit: SHOWN })),
    [groups, query, recent],
  );
  return (
    <Dialog.Root open onOpenChange={(open) => !open && onClose()} disablePointerDismissal={query !== ''}>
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
                ref={focusAtOnce}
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
                    onClose();
                    entry.run();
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

/** Actions that arrive later than this are listed last. If they moved other entries, Enter could select the wrong one. */
const LATE_AFTER_MS = 500;

/** The entries, in groups that are ranked separately. The actions of each cluster are added when the engine lists them. */
function useEntryGroups(): readonly (readonly PaletteEntry[])[] {
  const [fleet] = useState(() => fleetStore.get() ?? { clusters: [], hosts: [] });
  const [groups, setGroups] = useState(() => [paletteEntries(fleet, () => [])]);
  useEffect(() => {
    const offers = new Map<string, readonly ChangeOffer[]>();
    const lateAtMs = performance.now() + LATE_AFTER_MS;
    const requests = fleet.clusters.map(async ({ clusterId }) => {
      offers.set(clusterId, await engineClient().changes.offers({ clusterId }));
      const all = paletteEntries(fleet, (id) => offers.get(id) ?? []);
      if (performance.now() < lateAtMs) return setGroups([all]);
      setGroups(([early = []]) => {
        const ids = new Set(early.map(({ id }) => id));
        return [early, all.filter(({ id }) => !ids.has(id))];
      });
    });
    // Without an engine, the palette still finds the screens.
    void Promise.allSettled(requests);
  }, [fleet]);
  return groups;
}

const MAX_RECENT = 8;

/** The ids of the last selected entries, newest first. */
const recentEntries = persistedStore('recent', z.array(z.string()), []);

function rememberEntry(id: string): void {
  recentEntries.set([...new Set([id, ...recentEntries.get()])].slice(0, MAX_RECENT));
}

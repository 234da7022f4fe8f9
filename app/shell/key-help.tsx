import { clusterPageName } from '../route/route.ts';
import { useStore } from '../state/store.ts';
import { Dialog } from '../ui/dialog.tsx';
import { shortcutHelpOpen, clusterTabsByShortcut } from './keys.ts';

const commonKeys: readonly (readonly [string, string])[] = [
  ['Ctrl K', 'search screens and actions (on a Mac: ⌘ K)'],
  ['/', 'go to the filter of this screen'],
  ['g f', 'go to the fleet; g i: incidents; g a: the audit; g p: preferences'],
  ['1 … 9', 'go to the first to ninth cluster in the sidebar'],
  ['Esc', 'close the open dialog, or go back'],
  ['Alt ← →', 'go back or forward'],
  ['Tab', 'go to the next control'],
  ['Arrow keys', 'in the Faults matrix: move between links; Space selects or deselects a link'],
  ['Arrow keys, Page, Home, End', 'in the Paxos log: move by entry, by page, or to the start or end'],
  ['?', 'show this list'],
];

export function ShortcutHelp() {
  const open = useStore(shortcutHelpOpen);
  const keys = [
    ...commonKeys,
    ...Array.from(
      clusterTabsByShortcut(),
      ([key, tabs]) => [key, tabs.map(clusterPageName).join('; again: ')] as const,
    ),
  ];
  return (
    <Dialog
      open={open}
      onClose={() => shortcutHelpOpen.set(false)}
      title="Keyboard shortcuts"
      description="None of these shortcuts modifies a cluster."
      size="lg"
    >
      <dl className="columns-2 gap-8">
        {keys.map(([key, what]) => (
          <div key={key} className="grid break-inside-avoid grid-cols-[110px_1fr] py-1">
            <dt>
              <kbd className="rounded border border-edge bg-raise px-1.5 py-0.5 font-mono text-xs">{key}</kbd>
            </dt>
            <dd className="text-dim">{what}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}

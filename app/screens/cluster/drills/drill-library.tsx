/** The drills to choose from: the operator's own first, then those that come with Synod. */
import { Plus } from 'lucide-react';
import type { LibraryDrill } from '../../../../electron/contract/drills.ts';
import { Button } from '../../../ui/button.tsx';
import { cn } from '../../../ui/class-names.ts';
import { changeDrafts, openNewDraft } from '../../../actions/drills/drafts.ts';

export function DrillLibrary(props: {
  drills: readonly LibraryDrill[];
  changed: readonly string[];
  opened: string | undefined;
}) {
  const { drills, changed, opened } = props;
  const onlyDrafts = changed
    .filter((key) => !drills.some(({ name }) => name === key))
    .map((name) => ({ name, about: 'Not saved' }));
  const groups = {
    Yours: [...drills.filter(({ isSaved }) => isSaved), ...onlyDrafts],
    'From Synod': drills.filter(({ isSaved }) => !isSaved),
  };
  return (
    <nav aria-label="Library of drills" className="grid content-start gap-3">
      <Button data-testid="drill-new" onClick={() => openNewDraft()}>
        <Plus aria-hidden className="size-4" /> New drill
      </Button>
      {Object.entries(groups)
        .filter(([, some]) => some.length > 0)
        .map(([title, some]) => (
          <div key={title} className="min-w-0">
            <h2 className="eyebrow mb-1 px-2">{title}</h2>
            <ul className="grid grid-cols-[minmax(0,1fr)] gap-px">
              {some.map(({ name, about }) => (
                <li key={name}>
                  <button
                    type="button"
                    title={about}
                    aria-pressed={name === opened}
                    className={cn(
                      'flex w-full items-center gap-2 rounded-md px-2 py-1 text-left hover:bg-raise',
                      name === opened && 'bg-accentwash font-medium',
                    )}
                    onClick={() => changeDrafts({ opened: name })}
                  >
                    <span className="min-w-0 flex-1 [overflow-wrap:anywhere]">{name}</span>
                    {changed.includes(name) && (
                      <span className="size-1.5 rounded-full bg-accent">
                        <span className="sr-only">not saved</span>
                      </span>
                    )}
                  </button>
                </li>
              ))}
            </ul>
          </div>
        ))}
    </nav>
  );
}

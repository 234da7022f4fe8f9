/** All runbooks, one at a time. Loaded when the first is opened. */
import { useState } from 'react';
import { type Runbook, runbookSchema, runbookTitles } from '../../cluster-node/shared/contract/common/runbooks.ts';
import { cn } from './class-names.ts';
import { Dialog } from './dialog.tsx';
import { Markdown } from './markdown.tsx';

const pages = import.meta.glob<string>('../../docs/runbooks/*.md', { query: '?raw', import: 'default', eager: true });

export default function RunbookDialog({ first, onClose }: { first: Runbook; onClose: () => void }) {
  const [shown, show] = useState(first);
  const follow = (href: string) => {
    const other = runbookSchema.safeParse(href.replace(/\.md(#.*)?$/, '')).data;
    return other && (() => show(other));
  };
  return (
    <Dialog
      open
      onClose={onClose}
      size="xl"
      title={runbookTitles[shown]}
      description="The commands use an example cluster named “orders” on the hosts db1, db2 and db3."
    >
      <div className="grid grid-cols-[200px_minmax(0,1fr)] items-start gap-5">
        <nav aria-label="Runbooks" className="sticky top-0 grid gap-0.5">
          {runbookSchema.options.map((runbook) => (
            <button
              key={runbook}
              type="button"
              aria-current={runbook === shown ? 'page' : undefined}
              onClick={() => show(runbook)}
              className={cn(
                'rounded-md px-2 py-1 text-left text-dim -outline-offset-2 hover:bg-raise',
                runbook === shown && 'bg-accentwash font-medium text-text',
              )}
            >
              {runbookTitles[runbook]}
            </button>
          ))}
        </nav>
        <article data-testid="runbook" className="grid grid-cols-[minmax(0,1fr)] gap-2.5">
          <Markdown text={pages[`../../docs/runbooks/${shown}.md`] ?? ''} follow={follow} />
        </article>
      </div>
    </Dialog>
  );
}

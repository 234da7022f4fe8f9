/** What people changed before and during an incident. The prominent changes come first, and the others are folded. */
import type { ListedChange, WhatChanged } from '../../../electron/contract/incidents/causes.ts';
import { changeRemarksOf, describeChange, NO_CHANGE_MESSAGE } from '../../../electron/shared/post-mortem.ts';
import { Card } from '../../ui/card.tsx';
import { cn } from '../../ui/class-names.ts';
import { Collapsible } from '../../ui/collapsible.tsx';
import { formatClock, formatTimestamp } from '../../words/format.ts';

const SHOWN_CHANGES = 4;

export function WhatChangedCard({ changes, unread }: WhatChanged) {
  const shown = changes.filter(({ isProminent }) => isProminent).length || SHOWN_CHANGES;
  const more = changes.slice(shown);
  return (
    <Card
      title="What changed"
      help="Changes to the hosts and the cluster, from an hour before. Those that touch an affected host or client shortly before the problem are marked. They are evidence, not causes."
      testId="what-changed"
    >
      {changes.length === 0 && <p className="text-dim">{NO_CHANGE_MESSAGE}</p>}
      <ChangeList changes={changes.slice(0, shown)} />
      <div className="flex flex-wrap gap-x-4 *:has-[[aria-expanded=true]]:w-full">
        {more.length > 0 && (
          <Collapsible title={`More changes (${more.length})`}>
            <ChangeList changes={more} />
          </Collapsible>
        )}
        {unread.length > 0 && (
          <Collapsible title={`Sources not read (${unread.length})`} startsOpen={changes.length === 0}>
            <ul className="name list-disc pl-4 text-dim [overflow-wrap:anywhere]">
              {unread.map((text) => (
                <li key={text}>{text}</li>
              ))}
            </ul>
          </Collapsible>
        )}
      </div>
    </Card>
  );
}

function ChangeList({ changes }: { changes: readonly ListedChange[] }) {
  return (
    <ol>
      {changes.map((change) => {
        const isMarked = change.leadMs !== undefined;
        const remarks = changeRemarksOf(change, formatClock);
        return (
          <li key={`${change.atUnixMs} ${change.text}`} className="flex gap-2 py-px">
            <span className="text-dim tabular-nums" title={formatTimestamp(change.atUnixMs)}>
              {formatClock(change.atUnixMs)}
            </span>
            <span className={cn('mt-1.5 size-2 shrink-0 rounded-full', isMarked ? 'bg-accent' : 'bg-edge')} />
            <span className={cn('name [overflow-wrap:anywhere]', !isMarked && 'text-dim')}>
              {describeChange(change)}
              {remarks && <span className="text-dim"> ({remarks})</span>}
            </span>
          </li>
        );
      })}
    </ol>
  );
}

import { CircleX, OctagonAlert, TriangleAlert } from 'lucide-react';
import type { ReactNode } from 'react';
import { cn } from './class-names.ts';
import { TextWithInlineCode } from './prose.tsx';

const styles = {
  refusal: { icon: CircleX, mark: 'text-bad', box: 'border-bad/50 bg-badwash' },
  danger: { icon: OctagonAlert, mark: 'text-bad', box: 'border-2 border-bad bg-badwash' },
  warning: { icon: TriangleAlert, mark: 'text-warn', box: 'border-warn/50 bg-warnwash' },
} as const;

/** Refusals or warnings, one sentence each, with `hints` below. Renders nothing if there are none and no title. */
export function MessageList(props: {
  items: readonly string[];
  tone: keyof typeof styles;
  title?: string;
  hints?: readonly ReactNode[];
}) {
  const { items, tone, title, hints = [] } = props;
  if (items.length === 0 && title === undefined) return null;
  const { icon: Icon, mark, box } = styles[tone];
  return (
    <div role={tone === 'refusal' ? 'alert' : undefined} className={cn('name rounded-lg border px-3 py-2', box)}>
      {title !== undefined && <p className={cn('mb-1 text-lg font-bold', mark)}>{title}</p>}
      <ul className="grid gap-1">
        {items.map((item) => (
          <li key={item} className="flex gap-2">
            <Icon aria-label={tone} className={cn('mt-0.5 size-4 shrink-0', mark)} />
            <TextWithInlineCode className="min-w-0 [overflow-wrap:anywhere]" text={item} />
          </li>
        ))}
      </ul>
      <p className="ml-6">{hints}</p>
    </div>
  );
}

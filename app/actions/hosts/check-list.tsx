import { Check, CircleHelp, TriangleAlert, X } from 'lucide-react';
import type { CheckItem } from '../../../electron/contract/checks.ts';
import { cn } from '../../ui/class-names.ts';
import { Prose } from '../../ui/prose.tsx';
import { CheckFixView } from './check-fix.tsx';

export const verdictLooks = {
  pass: { icon: Check, tone: 'text-ok' },
  warn: { icon: TriangleAlert, tone: 'text-warn' },
  fail: { icon: X, tone: 'text-bad' },
  unknown: { icon: CircleHelp, tone: 'text-unknown' },
} as const;

/** Results of a host check, with next steps for problems. `onFixed` is called after a fix, to check again. */
export function CheckList(props: { hostId: string; items: readonly CheckItem[]; onFixed: () => void }) {
  return (
    <ul className="overflow-hidden rounded-lg border border-line" aria-label="Check">
      {props.items.map((item) => {
        const { icon: Icon, tone } = verdictLooks[item.verdict];
        return (
          <li key={item.check} className="grid grid-cols-[18px_130px_1fr] gap-2 px-3 py-1.5 not-first:border-t">
            <span>
              <Icon aria-hidden className={cn('mt-0.5 size-4', tone)} />
              <span className="sr-only">{item.verdict}: </span>
            </span>
            <span className="font-medium">{item.check}</span>
            <span className="min-w-0 text-dim">
              <span className="break-words">{item.found}</span>
              {item.nextStep !== null && <Prose className="block text-text" text={item.nextStep} />}
              {item.fix !== null && (
                <CheckFixView hostId={props.hostId} check={item.check} fix={item.fix} onFixed={props.onFixed} />
              )}
            </span>
          </li>
        );
      })}
    </ul>
  );
}

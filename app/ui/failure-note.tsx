import { ChevronRight, OctagonAlert } from 'lucide-react';
import { useState } from 'react';
import type { Failure } from '../../electron/contract/model/model.ts';
import { failureOf } from '../state/failure.ts';
import { Button } from './button.tsx';
import { cn } from './class-names.ts';
import { remedyHints } from './hints.tsx';
import { TextWithInlineCode } from './prose.tsx';
import { RunbookLinks } from './runbook-link.tsx';
import { ScrollRegion } from './scroll-region.tsx';

/** A failure: what failed, where, with which command, and what to do. The raw output can be unfolded. Also takes a call's `error`. */
export function FailureNote({ failure: given, className }: { failure: Failure | Error | null; className?: string }) {
  const [open, setOpen] = useState(false);
  if (given === null) return null;
  const failure = given instanceof Error ? failureOf(given) : given;
  const raw = [failure.stderr].filter((text) => text !== null && text !== '').join('\n');
  return (
    <div role="alert" className={cn('rounded-lg border border-bad/50 bg-badwash px-3 py-2.5', className)}>
      <p className="flex gap-2 font-medium">
        <OctagonAlert aria-hidden className="mt-0.5 size-4 shrink-0 text-bad" />
        <TextWithInlineCode className="min-w-0 whitespace-pre-line [overflow-wrap:anywhere]" text={failure.message} />
      </p>
      <dl className="mt-1.5 ml-6 grid grid-cols-[auto_1fr] gap-x-3 gap-y-0.5 text-xs text-dim">
        <Line term="host" value={failure.host} />
        <Line term="step" value={failure.step} />
        <Line term="command" value={failure.command} mono />
        <Line term="exit code" value={failure.exitCode === null ? null : String(failure.exitCode)} mono />
        <Line term="what to do" value={failure.nextStep} strong />
      </dl>
      <p className="ml-6 text-xs">{remedyHints(failure.remedies)}</p>
      <RunbookLinks remedies={failure.remedies} className="mt-1 ml-6 text-xs" />
      {raw !== '' && (
        <div className="mt-1.5 ml-4">
          <Button variant="ghost" size="sm" aria-expanded={open} onClick={() => setOpen(!open)}>
            <ChevronRight aria-hidden className={cn('size-3.5 transition-transform', open && 'rotate-90')} />
            Raw output
          </Button>
          {open && (
            <ScrollRegion label="Raw output" className="mt-1 ml-2 max-h-56 overflow-auto rounded-md bg-bg p-2.5">
              <pre className="font-mono text-xs whitespace-pre-wrap">{raw}</pre>
            </ScrollRegion>
          )}
        </div>
      )}
    </div>
  );
}

function Line(props: { term: string; value: string | null; mono?: boolean; strong?: boolean }) {
  if (!props.value) return null;
  return (
    <>
      <dt className="text-faint">{props.term}</dt>
      <dd
        className={cn(
          'break-words',
          props.mono === true && 'font-mono',
          props.strong === true && 'whitespace-pre-line text-text',
        )}
      >
        {props.mono ? props.value : <TextWithInlineCode text={props.value} />}
      </dd>
    </>
  );
}

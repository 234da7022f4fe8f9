import { OctagonAlert } from 'lucide-react';
import type { Failure } from '../../electron/contract/model/model.ts';
import { failureOf } from '../state/failure.ts';
import { cn } from './class-names.ts';
import { Collapsible } from './collapsible.tsx';
import { remedyHints } from './hints.tsx';
import { TextWithInlineCode } from './prose.tsx';
import { RunbookLinks } from './runbook-link.tsx';
import { ScrollRegion } from './scroll-region.tsx';
import { TermList } from './term-list.tsx';

/** A failure: what failed, where, with which command, and what to do. The raw output can be unfolded. Also takes a call's `error`. */
export function FailureNote({ failure: given, className }: { failure: Failure | Error | null; className?: string }) {
  if (given === null) return null;
  const failure = given instanceof Error ? failureOf(given) : given;
  const { host, step, command, exitCode, nextStep, stderr } = failure;
  const details = {
    host,
    step,
    command: command && <span className="font-mono">{command}</span>,
    'exit code': exitCode !== null && <span className="font-mono">{exitCode}</span>,
    'what to do': nextStep && <TextWithInlineCode className="whitespace-pre-line text-text" text={nextStep} />,
  };
  return (
    <div role="alert" className={cn('rounded-lg border border-bad/50 bg-badwash px-3 py-2.5', className)}>
      <p className="flex gap-2 font-medium">
        <OctagonAlert aria-hidden className="mt-0.5 size-4 shrink-0 text-bad" />
        <TextWithInlineCode className="min-w-0 whitespace-pre-line [overflow-wrap:anywhere]" text={failure.message} />
      </p>
      <TermList rows={Object.entries(details)} className="mt-1.5 ml-6 gap-y-0.5 text-xs text-dim" />
      <p className="ml-6 text-xs">{remedyHints(failure.remedies)}</p>
      <RunbookLinks remedies={failure.remedies} className="mt-1 ml-6 text-xs" />
      {stderr && (
        <div className="mt-1.5 ml-6">
          <Collapsible title="Raw output">
            <ScrollRegion label="Raw output" className="max-h-56 overflow-auto rounded-md bg-bg p-2.5">
              <pre className="font-mono text-xs whitespace-pre-wrap">{stderr}</pre>
            </ScrollRegion>
          </Collapsible>
        </div>
      )}
    </div>
  );
}
